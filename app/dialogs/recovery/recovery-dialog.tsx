/** Recovers a cluster from a lost majority: the data loss report, the confirmation, then the progress. */
import { useState } from 'react';
import type { DataLossReport, RecoveredNode } from '../../../electron/contract/changes/recovery.ts';
import { recoveredNodeColumns } from '../../../electron/shared/tables.ts';
import { useCluster } from '../../live/fleet.ts';
import { Button } from '../../ui/button.tsx';
import { Paragraphs } from '../../ui/prose.tsx';
import { Table } from '../../ui/table.tsx';
import { TermList, type TermRow } from '../../ui/term-list.tsx';
import { PreviewView } from '../preview-view.tsx';
import { RequestDialog } from '../request-dialog.tsx';
import { type ClusterDialogProps } from '../requests.ts';

export function RecoverClusterDialog({ clusterId, onClose }: { clusterId: string; onClose: () => void }) {
  const cluster = useCluster(clusterId);
  return cluster && <RecoveryOf key={cluster.clusterId} cluster={cluster} onClose={onClose} />;
}

function RecoveryOf({ cluster: { clusterId, name, remedies }, onClose }: ClusterDialogProps) {
  const unfinished = remedies?.find(({ command }) => command)?.command;
  const [without, setWithout] = useState(unfinished?.kind === 'recover' ? unfinished.without : []);
  return (
    <RequestDialog
      onClose={onClose}
      size="lg"
      title={`Recover ${name}`}
      description="Use recovery when a majority of the nodes is permanently lost. If you can bring the lost nodes back, do that instead."
      verb="Recover"
      variant="dangerSolid"
      request={{ kind: 'clusterRecover', clusterId, without }}
      preview={{
        busy: 'Reading the disks without making changes…',
        terms: ({ title }) => ({ title }),
        render: (found) => (
          <PreviewView preview={found} testId="recovery-preview">
            <NodesLeft nodes={found.nodes} without={without} onWithout={setWithout} />
            {found.account !== null && <AccountView account={found.account} />}
          </PreviewView>
        ),
      }}
      run={(send, request, { nodes }) =>
        send({ ...request, survivors: nodes.filter(({ survives }) => survives).map(({ nodeId }) => nodeId) })
      }
    />
  );
}

/** What is left of each node, and the data loss report. `without`: ids of the nodes that the operator leaves out. */
function NodesLeft(props: {
  nodes: readonly RecoveredNode[];
  without: readonly string[];
  onWithout: (nodeIds: string[]) => void;
}) {
  const { nodes, without, onWithout } = props;
  // Move the column `afterwards` to the end, next to the buttons that change it.
  const { afterwards, ...facts } = recoveredNodeColumns;
  const hasChoice = nodes.filter(({ survives }) => survives).length > 1;
  return (
    <Table
      isBoxed
      className="whitespace-nowrap"
      rows={nodes}
      columns={{ ...facts, afterwards }}
      classes={{ node: 'font-medium', disk: 'whitespace-normal [overflow-wrap:anywhere]' }}
      keyOf={(one) => one.nodeId}
      rowClass={(one) => one.disk !== 'read' && 'text-dim'}
      renderActions={({ nodeId, survives }) =>
        without.includes(nodeId) ? (
          <Button size="sm" onClick={() => onWithout(without.filter((one) => one !== nodeId))}>
            Keep
          </Button>
        ) : (
          survives &&
          hasChoice && (
            <Button size="sm" onClick={() => onWithout([...without, nodeId])}>
              Exclude
            </Button>
          )
        )
      }
    />
  );
}

function AccountView({ account }: { account: DataLossReport }) {
  const rows = account.entries.map(
    ({ label, text, details }): TermRow => [
      label,
      <>
        {text}
        <Paragraphs texts={details} className="font-mono text-xs text-dim" />
      </>,
    ],
  );
  return (
    <section aria-label="Data loss report">
      <h3 className="mb-1 text-xs font-semibold text-dim">Data loss report</h3>
      <TermList
        rows={rows}
        className="rounded-lg border border-line bg-bg px-3 py-2 [&>dt]:font-medium [&>dt]:text-text"
      />
    </section>
  );
}
