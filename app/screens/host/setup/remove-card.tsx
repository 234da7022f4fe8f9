import { useState } from 'react';
import type { HostRemovalPreview } from '../../../../electron/contract/hosts/host-removal.ts';
import type { ClusterView, HostView } from '../../../../electron/contract/model/model.ts';
import { ChangeDialog } from '../../../dialogs/change-dialog.tsx';
import type { ChangePreviewConfig } from '../../../dialogs/change/options.ts';
import { MembersChangeDialog } from '../../../dialogs/members/members-dialog.tsx';
import { fleetStore } from '../../../live/fleet.ts';
import { goToRoute } from '../../../route/router.ts';
import { engineCalls } from '../../../state/calls.ts';
import { useStore } from '../../../state/store.ts';
import { Button } from '../../../ui/button.tsx';
import { Card } from '../../../ui/card.tsx';
import { MessageList } from '../../../ui/message-list.tsx';

export function RemoveHostCard({ host }: { host: HostView }) {
  const [isOpen, setOpen] = useState(false);
  return (
    <Card title="Remove from the fleet">
      <div className="grid gap-3">
        <p className="text-dim">Removes the host from this console, even if the host is permanently unreachable.</p>
        <Button
          needsEngine
          variant="danger"
          className="justify-self-start"
          data-testid="host-remove"
          onClick={() => setOpen(true)}
        >
          Remove…
        </Button>
      </div>
      {isOpen && <RemoveDialog host={host} onClose={() => setOpen(false)} />}
    </Card>
  );
}

/**
 * Removes a host from the fleet. A node that its cluster still uses must be replaced or removed first; buttons here
 * start that. If the host is lost, files that are still on it are ignored.
 */
function RemoveDialog({ host, onClose }: { host: HostView; onClose: () => void }) {
  const [asked, setAsked] = useState<{ kind: 'replace' | 'remove'; node: Carried } | null>(null);
  const carried = carriedBy(host.hostId, useStore(fleetStore, (value) => value?.clusters) ?? []);
  const counted = carried.filter((node) => !node.isGivenUp);
  const isReached = host.reachability.state === 'reachable';
  const isGone = carried.length > 0 && counted.length === 0 && !isReached;
  if (asked !== null) {
    const { kind, node } = asked;
    return (
      <MembersChangeDialog cluster={node.cluster} kind={kind} nodeId={node.nodeId} onClose={() => setAsked(null)} />
    );
  }
  return (
    <ChangeDialog
      onClose={onClose}
      title={`Remove ${host.name} from the fleet`}
      description={`${host.user}@${host.address}, port ${host.port}`}
      verb={isGone ? 'Remove the lost host' : 'Remove from the fleet'}
      variant="danger"
      testId="host-remove-run"
      terms={{
        obstacle: carried.length > 0 && !isGone && describeObstacle(host, counted),
        confirm: isGone && { name: host.name, that: "Synod's files will remain on the host" },
      }}
      order={carried.length === 0 || isGone ? { hostId: host.hostId, isGone } : null}
      {...(carried.length === 0 && { preview: removalPreview(host) })}
      run={(order, { confirmName }) =>
        engineCalls.hosts.remove
          .call({ ...order, confirmName: confirmName || null })
          .then(() => goToRoute({ screen: 'fleet' }))
      }
    >
      <div className="grid gap-3" data-testid="host-removal">
        {carried.length === 0 && (
          <p>
            This console deletes the login settings and history that it stores for the host. Nothing is changed on the
            host.
          </p>
        )}
        {counted.map((node) => (
          <CountedNode key={node.nodeId} node={node} onAsk={(kind) => setAsked({ kind, node })} />
        ))}
        {counted.length === 0 && carried.length > 0 && (
          <MessageList
            items={carried.map((node) => describeGivenUp(node, { host: host.name, isReached }))}
            tone="warning"
          />
        )}
        {isReached &&
          carried
            .filter(({ isGivenUp, cluster }) => isGivenUp && cluster.lifecycle !== 'destroying')
            .map((node) => (
              <Button
                key={node.nodeId}
                needsEngine
                className="justify-self-start"
                onClick={() => setAsked({ kind: 'remove', node })}
              >
                Delete the files of {node.name}…
              </Button>
            ))}
      </div>
    </ChangeDialog>
  );
}

function describeObstacle({ name }: HostView, counted: readonly Carried[]): string {
  return counted.length > 0 ? `${name} still has a node.` : `${name} still has the files of a node.`;
}

function removalPreview({ name }: HostView): ChangePreviewConfig<{ hostId: string }, HostRemovalPreview> {
  return {
    ask: engineCalls.hosts.previewRemoval.call,
    busy: 'Asking the host for its nodes…',
    render: ({ warnings }) => <MessageList items={warnings} tone="warning" />,
    terms: ({ unlisted }) => ({ confirm: unlisted.length > 0 && { name, that: 'the host keeps its nodes' } }),
  };
}

/** A node that its cluster still uses. It can be replaced, if there is another host, or removed. */
function CountedNode({ node, onAsk }: { node: Carried; onAsk: (kind: 'replace' | 'remove') => void }) {
  const { cluster, name } = node;
  const isOnly = cluster.nodes.length === 1;
  return (
    <section className="grid gap-2 rounded-lg border border-line bg-bg px-3 py-2.5">
      <p>
        {isOnly
          ? `${name}, the only node of ${cluster.name}, is on this host. Add another node to the cluster first, or destroy the cluster.`
          : `${name}, a node of ${cluster.name}, is on this host. Replace or remove the node first. You can replace or remove a node even if its host never responds again.`}
      </p>
      <div className="flex gap-2">
        <Button needsEngine data-testid="host-replace-node" onClick={() => onAsk('replace')}>
          Replace {name}…
        </Button>
        {!isOnly && (
          <Button needsEngine onClick={() => onAsk('remove')}>
            Remove {name}…
          </Button>
        )}
      </div>
    </section>
  );
}

function describeGivenUp(
  { cluster, name }: Carried,
  { host, isReached }: { host: string; isReached: boolean },
): string {
  const still = `${name} was removed from ${cluster.name}, but ${host} still has that node's files and data.`;
  if (isReached && cluster.lifecycle === 'destroying')
    return `${still} To delete the files, open ${cluster.name} and run “Destroy” again.`;
  return isReached
    ? `${still} The host is reachable, so delete the node's files before you remove the host.`
    : `${still} If ${host} is permanently lost, you can remove it without deleting the files. If the host comes back, delete the files manually.`;
}

interface Carried {
  readonly cluster: ClusterView;
  readonly nodeId: string;
  readonly name: string;
  /** The cluster has removed the node, but its files are still on the host. */
  readonly isGivenUp: boolean;
}

/** The nodes on a host. They can prevent its removal from the fleet. */
function carriedBy(hostId: string, clusters: readonly ClusterView[]): Carried[] {
  return clusters.flatMap((cluster) => {
    const isDestroyed = cluster.lifecycle === 'destroying';
    const nodes = cluster.nodes.map((node) => ({ ...node, isGivenUp: isDestroyed }));
    const leaving = cluster.leaving.map((node) => ({ ...node, isGivenUp: true }));
    return [...nodes, ...leaving]
      .filter((node) => node.hostId === hostId)
      .map(({ nodeId, name, isGivenUp }) => ({ cluster, nodeId, name, isGivenUp }));
  });
}
