/** A cluster file: its text to open, change and save; then its plan; then the progress of the apply. */
import { skipToken, useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { pluralizeWithCommas } from '../../../cluster-node/shared/contract/common/wording.ts';
import { MAX_CLUSTER_FILE_CHARACTERS } from '../../../electron/contract/changes/cluster-file-format.ts';
import {
  describeSecretFiles,
  type ClusterFilePlan,
  type ClusterFileInput,
  isClusterFilePlanEmpty,
} from '../../../electron/contract/changes/cluster-files.ts';
import type { ClusterView } from '../../../electron/contract/model/model.ts';
import { describeToleratedLosses } from '../../../electron/contract/model/survival.ts';
import { decodeText } from '../../../electron/contract/basics/text-file.ts';
import { useHosts } from '../../live/fleet.ts';
import { engineCalls } from '../../state/calls.ts';
import { FailureNote } from '../../ui/failure-note.tsx';
import { TextAreaField, TextField } from '../../ui/field.tsx';
import { Collapsible } from '../../ui/collapsible.tsx';
import { RefusalsAndWarnings } from '../../ui/objections.tsx';
import { Paragraphs } from '../../ui/prose.tsx';
import { saveFile } from '../../ui/save-file.ts';
import { NOTHING_TO_CHANGE } from '../../words/obstacles.ts';
import { AddedHostStatus } from '../hosts/host-answer.tsx';
import { ChangeStepList } from '../ordered-steps.tsx';
import { QuorumTable } from '../members/quorum-table.tsx';
import { type PreviewOptions, RequestDialog } from '../request-dialog.tsx';
import { PLAN_REMAINING_LABEL } from '../rollout/apply.tsx';
import { PlanView } from '../rollout/plan-view.tsx';

const EXAMPLE = 'name: orders\nhosts: [db1, db2, db3]\nsettings:\n  quota: 2GiB';

/** `cluster`: its file is shown at first. null: the dialog begins empty. */
export function ClusterFileDialog({ cluster, onClose }: { cluster: ClusterView | null; onClose: () => void }) {
  const written = useQuery(
    engineCalls.clusterFiles.write.queryOptions({
      input: cluster === null ? skipToken : { clusterId: cluster.clusterId },
    }),
  );
  const [changed, setChanged] = useState<ClusterFileInput | null>(null);
  const [problem, setProblem] = useState<string | null>(null);
  const hosts = useHosts();
  const file = changed ?? { text: written.data?.text ?? '', source: `${cluster?.name ?? 'cluster'}.yaml` };
  const open = async (chosen: File | undefined) => {
    if (chosen === undefined) return;
    // No encoding takes more than four bytes for a character.
    const bytes = new Uint8Array(await chosen.slice(0, 4 * MAX_CLUSTER_FILE_CHARACTERS + 8).arrayBuffer());
    const text = decodeText(bytes);
    const fits = text.length <= MAX_CLUSTER_FILE_CHARACTERS;
    setProblem(fits ? null : `A cluster file must not exceed ${MAX_CLUSTER_FILE_CHARACTERS / 1000} kB.`);
    if (fits) setChanged({ text, source: chosen.name });
  };
  const isEmpty = file.text.trim() === '';
  return (
    <RequestDialog
      onClose={onClose}
      size="lg"
      title={cluster === null ? 'Open a cluster file' : `Cluster file for ${cluster.name}`}
      description="The file describes hosts, addresses, labels and settings, and contains no secrets. “Show the plan” lists the changes that would make the cluster match the file."
      verb="Apply this plan"
      formButton={{
        label: 'Save as a file',
        disabled: isEmpty,
        onClick: () => saveFile(file.source, file.text, 'text/yaml'),
      }}
      request={isEmpty ? null : { kind: 'clusterFileApply', ...file }}
      preview={filePreview}
      run={async (send, request, { newHosts, hash }) =>
        newHosts.length > 0 ? engineCalls.clusterFiles.addHosts.call(request) : send({ ...request, plan: hash ?? '' })
      }
      result={{
        retry: PLAN_REMAINING_LABEL,
        isDone: (done) => !('waiting' in done) || done.waiting.length > 0,
        render: (done) => {
          const host = 'waiting' in done && hosts.find(({ hostId }) => hostId === done.waiting[0]?.hostId);
          return host && <AddedHostStatus host={host} />;
        },
        buttons: (done, { repeat }) => [
          'waiting' in done && { label: 'Continue', variant: 'primary', onClick: repeat },
        ],
      }}
    >
      <FailureNote failure={written.error} />
      <TextField
        label="Open a file"
        type="file"
        problem={problem}
        onChange={(event) => void open(event.target.files?.[0])}
      />
      <TextAreaField
        label="Cluster file"
        hint="Paths in the file refer to the computer where Synod runs, and must start with / or ~."
        className="[&_textarea]:h-[44vh]"
        placeholder={cluster === null ? EXAMPLE : ''}
        maxLength={MAX_CLUSTER_FILE_CHARACTERS}
        value={file.text}
        onChange={(event) => setChanged({ ...file, text: event.target.value })}
      />
    </RequestDialog>
  );
}

/** If the file names new hosts, they are first added to the fleet. Then the file is planned again. */
const filePreview: PreviewOptions<ClusterFilePlan> = {
  button: { label: 'Show the plan' },
  render: (plan) => <FilePlanView plan={plan} />,
  terms: (plan) => {
    const frame = { title: `Plan for ${plan.name}`, size: 'xl' } as const;
    if (isClusterFilePlanEmpty(plan)) return { ...frame, obstacle: NOTHING_TO_CHANGE, asksWhy: false };
    if (plan.newHosts.length === 0) return frame;
    // Adding hosts has none of the plan's risks. The next plan asks about them.
    const verb = `Add ${pluralizeWithCommas(plan.newHosts.length, 'host')} to the fleet`;
    return { ...frame, verb, variant: 'primary', accept: [], confirm: false, asksWhy: false };
  },
};

/** What applying a cluster file does: objections, new hosts, and the steps with their usual previews. */
function FilePlanView({ plan }: { plan: ClusterFilePlan }) {
  const { name, newHosts, steps, onHosts, refusals } = plan;
  return (
    <div className="grid gap-3" data-testid="file-plan">
      <RefusalsAndWarnings refusals={refusals} warnings={plan.warnings} remedies={plan.remedies} />
      {refusals.length === 0 && isClusterFilePlanEmpty(plan) && (
        <p className="font-semibold">Nothing to do: {name} already matches the file.</p>
      )}
      <Paragraphs texts={describeToleratedLosses(plan)} className="text-dim" />
      {newHosts.length > 0 && (
        <section aria-label="New hosts">
          <h3 className="mb-1 text-xs font-semibold text-dim">Hosts to add to the fleet (not checked yet)</h3>
          <ul className="rounded-lg border border-line bg-bg">
            {newHosts.map(({ name: host, login, fingerprint }) => (
              <li key={host} className="border-line px-3 py-1.5 [overflow-wrap:anywhere] not-first:border-t">
                <b className="font-medium">{host}</b> <span className="text-dim">{login}</span>{' '}
                <span className="font-mono text-xs text-faint">{fingerprint}</span>
              </li>
            ))}
          </ul>
        </section>
      )}
      {steps.length > 0 && (
        <ol aria-label="Changes" className="rounded-lg border border-line">
          {steps.map(({ title, runs, quorums }, at) => (
            <li key={title} className="border-line px-3 py-2 not-first:border-t">
              <h3 className="font-medium [overflow-wrap:anywhere]">
                {at + 1}. {title}
              </h3>
              {runs.length > 0 && (
                <Collapsible title="Details">
                  <div className="grid gap-3">
                    {quorums.length > 0 && <QuorumTable quorums={quorums} />}
                    <ChangeStepList runs={runs} />
                  </div>
                </Collapsible>
              )}
            </li>
          ))}
        </ol>
      )}
      <Paragraphs texts={describeSecretFiles(plan)} className="[overflow-wrap:anywhere]" />
      {onHosts !== null && refusals.length === 0 && (
        <PlanView plan={{ ...onHosts, runs: [], warnings: [], remedies: [], survival: [] }} />
      )}
    </div>
  );
}
