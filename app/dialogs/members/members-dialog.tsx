/** A change of a cluster's members: form, preview, then progress. */
import type { ClusterView } from '../../../electron/contract/model/model.ts';
import { engineCalls } from '../../state/calls.ts';
import { ACCEPT_OUTAGE_LABEL, ChangeDialog } from '../change-dialog.tsx';
import { MembersFormView, type MembersChangeKind, useMembersForm } from './members-form.tsx';
import { MembersPreviewView } from './members-preview.tsx';

const words: Record<MembersChangeKind, { title: string; run: string; deletes: boolean }> = {
  add: { title: 'Add a node to', run: 'Add the node', deletes: false },
  remove: { title: 'Remove a node from', run: 'Remove the node and its data', deletes: true },
  replace: { title: 'Replace a node of', run: 'Replace the node', deletes: true },
  move: { title: 'Move a node of', run: 'Move the data', deletes: false },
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
  const { run, title, deletes } = words[kind];
  // Includes nodes that are being removed, so that their names stay known.
  const name = [...cluster.nodes, ...cluster.leaving].find((node) => node.nodeId === form.values.nodeId)?.name ?? '';
  return (
    <ChangeDialog
      onClose={onClose}
      cluster={{ clusterId: cluster.clusterId, clusterName: cluster.name }}
      size="lg"
      title={`${title} ${cluster.name}`}
      verb={run}
      variant={deletes ? 'danger' : 'primary'}
      testId="members-run"
      asksWhy
      confirm={deletes && { name, that: 'its data will be deleted' }}
      order={form.order}
      preview={{
        button: { label: 'Show the consequences', testId: 'members-show' },
        ask: engineCalls.clusters.previewMembers.call,
        render: (preview) => <MembersPreviewView preview={preview} />,
        terms: ({ title, stopsWrites }) => ({
          title,
          accept: [
            stopsWrites && {
              label: ACCEPT_OUTAGE_LABEL,
              hint: 'Without this node, the cluster has no quorum and cannot accept writes.',
            },
          ],
          ...(stopsWrites && { verb: `${run} and stop writes`, variant: 'dangerSolid' }),
        }),
      }}
      run={(change, { shown: { consent, stopsWrites: acceptOutage }, confirmName, why }) =>
        engineCalls.clusters.changeMembers.call({
          change,
          confirmName: confirmName || null,
          acceptOutage,
          consent,
          why,
        })
      }
    >
      <MembersFormView form={form} cluster={cluster} />
    </ChangeDialog>
  );
}
