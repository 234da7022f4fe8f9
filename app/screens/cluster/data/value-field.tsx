import { formatBytes } from '../../../../cluster-node/contract/wording.ts';
import { type KeyValue, MAX_VALUE_BYTES } from '../../../../electron/contract/kv.ts';
import { AreaField } from '../../../ui/field.tsx';
import { Segmented } from '../../../ui/segmented.tsx';
import { breaksJson, bytesOfDraft, convert, type Draft } from './draft.ts';

/** null: the value can be written. */
export function problemOf(draft: Draft): string | null {
  const bytes = bytesOfDraft(draft);
  if (bytes === null) return 'This is not valid base64.';
  if (bytes.length <= MAX_VALUE_BYTES) return null;
  return `The value has ${formatBytes(bytes.length)}. The limit is ${formatBytes(MAX_VALUE_BYTES)}.`;
}

/** The editor for a value. `seen`: the previous value. */
export function ValueField(props: { draft: Draft; seen: KeyValue | null; onChange: (draft: Draft) => void }) {
  const { draft, seen, onChange } = props;
  const bytes = bytesOfDraft(draft);
  return (
    <>
      <AreaField
        label="Value"
        problem={problemOf(draft)}
        value={draft.text}
        onChange={(event) => onChange({ ...draft, text: event.target.value })}
      />
      <div className="flex items-center gap-3 text-xs text-dim">
        <Segmented
          label="Format of the value"
          value={draft.form}
          options={[
            { value: 'text', label: 'Text' },
            { value: 'base64', label: 'Base64' },
          ]}
          onChange={(form) => onChange(convert(draft, form))}
        />
        {bytes !== null && formatBytes(bytes.length)}
        {breaksJson(seen, draft) && <span className="text-warn">The old value was JSON. This one is not.</span>}
      </div>
    </>
  );
}
