import { type ReactNode, useState } from 'react';
import { WhyField } from '../../../actions/why-field.tsx';
import type { Asking } from '../../../live/use-asking.ts';
import { Button } from '../../../ui/button.tsx';
import { Dialog } from '../../../ui/dialog.tsx';
import { FailureNote } from '../../../ui/failure-note.tsx';

/** The cluster whose key is changed. */
export interface ChangedCluster {
  readonly clusterId: string;
  readonly clusterName: string;
}

/** The frame of all dialogs that change a key. */
export function ChangeDialog(props: {
  cluster: ChangedCluster;
  asking: Asking;
  onClose: () => void;
  title: ReactNode;
  /** Shown beside the cluster. */
  note?: string | undefined;
  size?: 'md' | 'lg';
  /** Text of the button. */
  run: string;
  look: 'primary' | 'dangerSolid';
  /** false: an input is missing or invalid. */
  mayRun: boolean;
  /** `why` null: no reason was given. */
  call: (why: string | null) => Promise<void>;
  children: ReactNode;
}) {
  const { clusterId, clusterName } = props.cluster;
  const { isAsked, failure, ask } = props.asking;
  const [why, setWhy] = useState('');
  return (
    <Dialog
      open
      size={props.size ?? 'md'}
      onClose={props.onClose}
      title={props.title}
      description={
        <>
          {clusterName} · <span className="font-mono text-xs">{clusterId}</span>
          {props.note !== undefined && ` · ${props.note}`}
        </>
      }
      footer={
        <>
          <span className="mr-auto text-xs text-faint">Refused if the key has changed since you read it.</span>
          <Button onClick={props.onClose}>Cancel</Button>
          <Button
            needsEngine
            look={props.look}
            disabled={isAsked || !props.mayRun}
            data-testid="key-change"
            onClick={() => void ask(() => props.call(why.trim() || null))}
          >
            {isAsked ? 'Sending…' : props.run}
          </Button>
        </>
      }
    >
      <div className="grid gap-3">
        {failure !== null && <FailureNote failure={failure} />}
        {props.children}
        <WhyField value={why} onChange={setWhy} />
      </div>
    </Dialog>
  );
}
