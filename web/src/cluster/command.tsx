import { Fragment } from 'preact';
import { CopyButton } from '../components/text.tsx';

/** A command to copy. */
export function Command({ text }: { text: string }) {
  return (
    <div class="command">
      <CommandWords text={text} />
      <CopyButton text={text} label="Copy the command" />
    </div>
  );
}

/** Lines break only between the words: a browser would also break `--port` after a dash. */
export function CommandWords({ text }: { text: string }) {
  return (
    <code class="command-words">
      {text.split(' ').map((word, i) => (
        <Fragment key={i}>
          {i > 0 && ' '}
          <span>{word}</span>
        </Fragment>
      ))}
    </code>
  );
}
