import { CheckBox, TextArea, TextField } from '../../components/field.tsx';
import type { TypedUrlOptions } from './url-request.ts';

/** The part of "Add a download" that only a URL needs. */
export function UrlFields({ value, onValue }: { value: TypedUrlOptions; onValue: (value: TypedUrlOptions) => void }) {
  return (
    <>
      <TextField
        label="SHA-256 (optional)"
        placeholder="64 digits, or the URL of a list such as SHA256SUMS"
        value={value.sha256}
        onValue={(sha256) => onValue({ ...value, sha256 })}
        hint="Checks the file."
      />
      <CheckBox
        label="Share the file with everybody in this network"
        checked={value.share}
        onChange={(share) => onValue({ ...value, share })}
      />
      <details class="url-options">
        <summary>Headers</summary>
        <TextArea
          label="Request headers, one per line"
          placeholder="Authorization: Bearer …"
          rows={2}
          value={value.headers}
          onValue={(headers) => onValue({ ...value, headers })}
        />
      </details>
    </>
  );
}
