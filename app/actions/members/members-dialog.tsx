/** A change of a cluster's members: form, preview, then progress. */
import { skipToken, useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import type { ClusterView } from '../../../electron/contract/model.ts';
import { isRunning } from '../../live/operations.ts';
import { calls } from '../../state/calls.ts';
import { engine } from '../../state/connection.ts';
import { Busy } from '../../ui/busy.tsx';
import { Button } from '../../ui/button.tsx';
import { CheckField } from '../../ui/check-field.tsx';
import { Dialog } from '../../ui/dialog.tsx';
import { FailureNote } from '../../ui/failure-note.tsx';
import { TextField } from '../../ui/field.tsx';
import { StartedView } from '../started-view.tsx';
import { useStart } from '../use-start.ts';
import { WhyField } from '../why-field.tsx';
import { MembersFormView } from './members-form.tsx';
import { MembersPreviewView } from './members-preview.tsx';
import { type MembersKind, useMembersForm } from './use-members-form.ts';

const words: Record<MembersKind, { title: string; run: string; deletes: boolean }> = {
  add: { title: 'Add a node to', run: 'Add the node', deletes: false },
  remove: { title: 'Remove a node from', run: 'Remove the node and its data', deletes: true },
  replace: { title: 'Replace a node of', run: 'Replace the node', deletes: true },
  move: { title: 'Move a node of', run: 'Move its data', deletes: false },
};

/** `nodeId`: the node that is selected at first. */
export function MembersDialog(props: {
  cluster: ClusterView;
  kind: MembersKind;
  nodeId?: string;
  onClose: () => void;
}) {
  const { cluster, kind, nodeId = '', onClose } = props;
  const form = useMembersForm(kind, cluster, nodeId);
  const [isShown, setShown] = useState(false);
  const [agrees, setAgrees] = useState(false);
  const [typed, setTyped] = useState('');
  const [why, setWhy] = useState('');
  const started = useStart();
  const { operationId, operation, isAsked } = started;
  const isBegun = operationId !== null;
  const preview = useQuery(
    calls.clusters.previewMembers.queryOptions({ input: (isShown && !isBegun && form.change) || skipToken }),
  );
  const { run, title, deletes } = words[kind];
  // Includes nodes that are being removed, so that their names stay known.
  const nodeName =
    [...cluster.nodes, ...cluster.leaving].find((node) => node.nodeId === form.fields.nodeId)?.name ?? '';
  const found = preview.data ?? null;
  const mayRun =
    found !== null &&
    found.refusals.length === 0 &&
    (!found.stopsWrites || agrees) &&
    (!deletes || typed === nodeName) &&
    !isAsked;
  const start = () => {
    const { change } = form;
    if (change === null) return;
    void started.start(() =>
      engine().clusters.changeMembers({
        change,
        confirmName: deletes ? typed : null,
        acceptOutage: agrees,
        consent: found?.consent,
        why: why.trim() === '' ? null : why.trim(),
      }),
    );
  };
  // A new preview needs a new confirmation.
  const back = () => {
    setShown(false);
    setAgrees(false);
    setTyped('');
  };
  return (
    <Dialog
      open
      onClose={onClose}
      size="lg"
      title={found?.title ?? `${title} ${cluster.name}`}
      description={<span className="font-mono text-xs">{cluster.clusterId}</span>}
      footer={
        <>
          {isBegun && operation !== null && isRunning(operation) && (
            <span className="mr-auto text-xs text-faint">This continues if you close the dialog.</span>
          )}
          {isShown && !isBegun && (
            <Button className="mr-auto" onClick={back}>
              Back
            </Button>
          )}
          <Button onClick={onClose}>{isBegun ? 'Close' : 'Cancel'}</Button>
          {!isBegun && !isShown && (
            <Button
              needsEngine
              look="primary"
              disabled={form.change === null}
              data-testid="members-show"
              onClick={() => setShown(true)}
            >
              Show the consequences
            </Button>
          )}
          {!isBegun && isShown && (
            <Button
              needsEngine
              look={found?.stopsWrites ? 'dangerSolid' : deletes ? 'danger' : 'primary'}
              disabled={!mayRun}
              data-testid="members-run"
              onClick={start}
            >
              {isAsked ? 'Starting…' : found?.stopsWrites ? `${run} and stop writes` : run}
            </Button>
          )}
        </>
      }
    >
      <div className="grid gap-3">
        <StartedView started={started} />
        {!isBegun && !isShown && <MembersFormView form={form} cluster={cluster} />}
        {preview.isFetching && <Busy className="justify-center py-10">Checking the hosts. Nothing is changed…</Busy>}
        <FailureNote failure={preview.error} />
        {!isBegun && found !== null && (
          <>
            <MembersPreviewView preview={found} />
            {found.stopsWrites && (
              <CheckField
                label="Accept that writes may stop during the change"
                hint="Without this node, there are not enough voters for a quorum."
                checked={agrees}
                onChange={setAgrees}
              />
            )}
            {deletes && (
              <TextField
                label={`Type ${nodeName} to confirm that its data will be deleted`}
                problem={nodeName.startsWith(typed) ? null : `The node is called ${nodeName}.`}
                value={typed}
                onChange={(event) => setTyped(event.target.value)}
              />
            )}
            <WhyField value={why} onChange={setWhy} />
          </>
        )}
      </div>
    </Dialog>
  );
}
