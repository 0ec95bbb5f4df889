import { capitalized, type Phrase } from '../../../../src/api/warnings/phrase.ts';
import type { Tone } from '../../components/badge.tsx';
import { Banner } from '../../components/banner.tsx';
import { Name } from '../../components/text.tsx';
import { Command, CommandWords } from '../command.tsx';
import { numberCommands } from './numbered-commands.ts';

/** Says in one sentence what is wrong. The advice and its commands open on a click. */
export function Warning({ tone = 'warning', cause, advice }: { tone?: Tone; cause: Phrase; advice: Phrase }) {
  const { text, commands } = numberCommands(advice);
  return (
    <Banner tone={tone} title={<Sentence parts={cause} />}>
      <details class="advice">
        <summary>What to do</summary>
        <p>
          <Sentence parts={text} />.
        </p>
        {commands.map((command, i) => (
          <Command key={i} text={command} number={i + 1} />
        ))}
      </details>
    </Banner>
  );
}

function Sentence({ parts }: { parts: Phrase }) {
  return (
    <span class="inline-name">
      {capitalized(parts).map((part, i) => {
        if (typeof part === 'string') return part;
        return 'name' in part ? <Name key={i} value={part.name} /> : <CommandWords key={i} text={part.command} />;
      })}
    </span>
  );
}
