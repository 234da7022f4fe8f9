import type { Failure, Operation, OperationStep } from '../../../electron/contract/model.ts';
import { OperationProgress } from '../../actions/operation-progress.tsx';
import { Busy } from '../../ui/busy.tsx';
import { Card } from '../../ui/card.tsx';
import { FailureNote } from '../../ui/failure-note.tsx';
import { Fold } from '../../ui/fold.tsx';
import { Sentences } from '../../ui/sentences.tsx';

const failure: Failure = {
  kind: 'commandFailed',
  message: 'node-2 did not start within 10 s.',
  host: 'db2',
  step: 'start',
  command: 'systemctl start synod-n-ab12cd34',
  exitCode: 1,
  stderr: 'Job for synod-n-ab12cd34.service failed.',
  nextStep: 'Read its log, fix the problem, and start the node again.',
};

const step = (name: string, state: OperationStep['state'], detail: string | null = null): OperationStep => ({
  hostId: 'h-ab12cd34',
  host: 'db1',
  step: name,
  state,
  detail,
  progressRatio: null,
  startedAtUnixMs: null,
  endedAtUnixMs: null,
  failure: null,
});

const operation: Operation = {
  operationId: 'o-gallery1',
  kind: 'clusterCreate',
  title: 'Create orders-eu',
  clusterId: null,
  nodeId: null,
  state: 'unknown',
  startedAtUnixMs: 0,
  endedAtUnixMs: 12_400,
  outcome: 'Synod exited during this operation, so the result is unknown.',
  failure: null,
  steps: [
    step('Connect', 'succeeded'),
    step('Runtime', 'unchanged', 'already installed'),
    step('Certificates', 'failed', 'no space left'),
    step('Start', 'unknown', 'its result is unknown'),
    step('Prove', 'skipped'),
  ],
};

/** Failures, warnings, progress and empty states. */
export function Notes() {
  return (
    <>
      <Card title="Failure">
        <FailureNote failure={failure} />
      </Card>
      <Card title="Refusals and warnings">
        <div className="grid gap-2">
          <Sentences
            tone="refusal"
            items={['Without node-2 there is no quorum, so writes would stop.', 'node-3 does not respond.']}
          />
          <Sentences
            tone="warning"
            items={['The number of voters is even: four voters tolerate only as many failures as three.']}
          />
        </div>
      </Card>
      <Card title="An operation" aside="each state of a step">
        <OperationProgress operation={operation} />
      </Card>
      <Card title="Loading, empty, folded">
        <Busy>Querying the hosts…</Busy>
        <p className="py-6 text-center text-dim">There are no entries yet.</p>
        <Fold title="Files on each host">
          <p className="text-dim">Each host has two files and a systemd unit.</p>
        </Fold>
      </Card>
    </>
  );
}
