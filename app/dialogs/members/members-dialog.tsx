/** A change of a cluster's members: form, preview, then progress. */
import type { ClusterView } from '../../../electron/contract/model/model.ts';
import { describeToleratedLosses } from '../../../electron/contract/model/survival.ts';
import { Paragraphs } from '../../ui/prose.tsx';
import { PreviewView } from '../preview-view.tsx';
import { RequestDialog } from '../request-dialog.tsx';
import { MembersFormView, type MembersChangeKind, useMembersForm } from './members-form.tsx';
import { QuorumTable } from './quorum-table.tsx';

const words: Record<MembersChangeKind, { title: string; run: string }> = {
  add: { title: 'Add a node to', run: 'Add the node' },
  remove: { title: 'Remove a node from', run: 'Remove the node and its data' },
  replace: { title: 'Replace a node of', run: 'Replace the node' },
  move: { title: 'Move a node of', run: 'Move the data' },
};

/** `nodeId`: the node that is selected at first. */
export function MembersChangeDialog(props: {
  cluster: ClusterView;
  kind: MembersChangeKind;
  nodeId?: string;
  onClose: () => void;
}) {
  const { cluster, kind, nodeId = '', onClose } = props;
  const form = useMembersForm(kind, cluster, nodeId);
  const { run, title } = words[kind];
  return (
    <RequestDialog
      onClose={onClose}
      cluster={{ clusterId: cluster.clusterId, clusterName: cluster.name }}
      size="lg"
      title={`${title} ${cluster.name}`}
      verb={run}
      testId="members-run"
      terms={{ obstacle: form.lacksHost && 'Add a host first.' }}
      request={form.order && { kind: 'membersChange', change: form.order }}
      preview={{
        button: { label: 'Show the consequences', testId: 'members-show' },
        render: (preview) => (
          <PreviewView preview={preview} testId="members-preview">
            <QuorumTable quorums={preview.quorums} />
            <Paragraphs texts={describeToleratedLosses(preview)} className="text-dim" />
          </PreviewView>
        ),
        terms: (preview) => ({ title: preview.title }),
      }}
    >
      <MembersFormView form={form} cluster={cluster} />
    </RequestDialog>
  );
}
