/** Creates or changes a key. It overwrites only the revision that the operator has seen. */
import { useMutation } from '@tanstack/react-query';
import { useState } from 'react';
import { formatBytes, formatDistinctByteSizes } from '../../../../cluster-node/shared/contract/common/wording.ts';
import { type KeyValue, MAX_STORED_VALUE_BYTES, MAX_VALUE_BYTES } from '../../../../electron/contract/keys/kv.ts';
import { ChangeDialog } from '../../../dialogs/change-dialog.tsx';
import type { TargetCluster } from '../../../dialogs/change/options.ts';
import { engineCalls } from '../../../state/calls.ts';
import { Button } from '../../../ui/button.tsx';
import { FailureNote } from '../../../ui/failure-note.tsx';
import { TextAreaField, TextField } from '../../../ui/field.tsx';
import { SegmentedControl } from '../../../ui/segmented.tsx';
import { formatCount } from '../../../words/format.ts';
import {
  base64OfDraft,
  draftBreaksJson,
  bytesOfDraft,
  convertKeyValueDraft,
  type KeyValueDraft,
  keyValueDraftOf,
} from './draft.ts';
import { keyInputProblem } from './key-problem.ts';
import { keyChangeTerms, refetchKeyData } from './read-again.ts';
import { latestReadOptions } from './reading.ts';
import { KeyValueView } from './value-view.tsx';

export interface KeyWriteTarget extends TargetCluster {
  /** The key, or the start of a new one. */
  readonly key: string;
  /** null: a new key. */
  readonly seen: KeyValue | null;
}

/** Keeps the `target` from when it was opened, even if the screen behind it changes. */
export function WriteKeyDialog(props: {
  target: KeyWriteTarget;
  onClose: () => void;
  onWritten: (key: string) => void;
}) {
  const [target] = useState(props.target);
  const { clusterId, clusterName } = target;
  const [key, setKey] = useState(target.key);
  const [seen, setSeen] = useState(target.seen);
  const [value, setValue] = useState(() => keyValueDraftOf(target.seen?.value ?? ''));
  const lookup = useMutation(engineCalls.keys.get.mutationOptions({ onSuccess: ({ found }) => setSeen(found) }));
  const isNew = target.seen === null;
  const isGone = target.seen !== null && seen === null;
  const isOther = seen !== null && seen.modRevision !== target.seen?.modRevision;

  const isValid = problemOf(value) === null && keyInputProblem(key) === null && key !== '';
  return (
    <ChangeDialog
      cluster={target}
      testId="key-change"
      terms={{ ...keyChangeTerms, obstacle: lookup.isPending && 'Reading the key…' }}
      size="lg"
      onClose={props.onClose}
      title={isNew ? `New key in ${clusterName}` : `Write the key ${key}`}
      description={seen && `${clusterName} · last written at revision ${formatCount(seen.modRevision)}`}
      verb={isOther ? `Overwrite revision ${formatCount(seen.modRevision)}` : 'Write'}
      variant={isOther ? 'dangerSolid' : 'primary'}
      order={isValid ? { clusterId, key, seenRevision: seen?.modRevision ?? 0 } : null}
      run={async (order, { why }) => {
        lookup.reset();
        await engineCalls.keys.put.call({ ...order, value: base64OfDraft(value), why });
        refetchKeyData();
        return order.key;
      }}
      result={{
        onDone: props.onWritten,
        renderRemedy: ({ kind }, onSuccess) =>
          (kind === 'changedSince' || kind === 'changeUnknown') && (
            <Button
              needsEngine
              className="justify-self-start"
              onClick={() =>
                lookup.mutate(
                  { clusterId, key, ...latestReadOptions, valueBytesUpTo: MAX_STORED_VALUE_BYTES },
                  { onSuccess },
                )
              }
            >
              Show the current value
            </Button>
          ),
      }}
    >
      <FailureNote failure={lookup.error} />
      {isOther && (
        <section aria-label="Current value" className="grid gap-2 rounded-lg border border-warn/50 bg-warnwash p-3">
          <h3 className="font-medium">Current value, written at revision {formatCount(seen.modRevision)}</h3>
          <KeyValueView value={seen.value} isCut={false} className="max-h-48" />
        </section>
      )}
      {isGone && (
        <p className="font-medium text-warn">The key has been deleted since you read it. Writing creates it again.</p>
      )}
      {isNew && (
        <TextField
          label="Key"
          className="[&>input]:font-mono"
          problem={keyInputProblem(key)}
          value={key}
          onChange={(event) => {
            setKey(event.target.value);
            setSeen(null);
          }}
        />
      )}
      <ValueField draft={value} seen={target.seen} onChange={setValue} />
    </ChangeDialog>
  );
}

/** null: the value can be written. */
function problemOf(draft: KeyValueDraft): string | null {
  const bytes = bytesOfDraft(draft);
  if (bytes === null) return 'This is not valid base64.';
  if (bytes.length <= MAX_VALUE_BYTES) return null;
  const [size, limit] = formatDistinctByteSizes(bytes.length, MAX_VALUE_BYTES);
  return `The value is ${size}. The limit is ${limit}.`;
}

/** The editor for a value. `seen`: the previous value. */
function ValueField(props: { draft: KeyValueDraft; seen: KeyValue | null; onChange: (draft: KeyValueDraft) => void }) {
  const { draft, seen, onChange } = props;
  const bytes = bytesOfDraft(draft);
  return (
    <>
      <TextAreaField
        label="Value"
        problem={problemOf(draft)}
        value={draft.text}
        onChange={(event) => onChange({ ...draft, text: event.target.value })}
      />
      <div className="flex items-center gap-3 text-xs text-dim">
        <SegmentedControl
          label="Value format"
          value={draft.form}
          options={[
            { value: 'text', label: 'Text' },
            { value: 'base64', label: 'Base64' },
          ]}
          onChange={(form) => onChange(convertKeyValueDraft(draft, form))}
        />
        {bytes !== null && formatBytes(bytes.length)}
        {draftBreaksJson(seen, draft) && (
          <span className="text-warn">The old value was JSON. The new value is not.</span>
        )}
      </div>
    </>
  );
}
