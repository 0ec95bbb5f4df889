import { Fragment } from 'preact';
import { CopyButton } from '../components/text.tsx';

/** A command to copy. @param number by which a text refers to it */
export function Command({ text, number }: { text: string; number?: number }) {
  return (
    <div class="command">
      {number !== undefined && <b>{number}</b>}
      <CommandWords text={text} />
      <CopyButton text={text} label={number === undefined ? 'Copy the command' : `Copy command ${number}`} />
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
