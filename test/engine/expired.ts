/** Gives a cluster the certificates that it would have after years, without touching any clock. */
import { existsSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { hostPlace } from '../../cluster-node/contract/host-layout.ts';
import type { ClusterView, NodeView } from '../../electron/contract/model.ts';
import { ClusterKeys } from '../../electron/engine/state/certificates/cluster-keys.ts';
import { asFounder } from '../../electron/engine/state/store/records.ts';

const YEAR_MS = 366 * 86_400_000;

type UpTo = 'nodes' | 'clients' | 'authority';

interface Aged {
  readonly stateDir: string;
  readonly cluster: Pick<ClusterView, 'clusterId' | 'nodes'>;
  /** Home folders of the hosts. */
  readonly homes: readonly string[];
}

/**
 * Replaces files in the state folder and on the hosts by expired ones: those of the `nodes`, also those of the
 * `clients`, or also the `authority`. Open connections stay, as at a real expiry.
 */
export async function expireCertificates(
  { stateDir, cluster: { clusterId, nodes }, homes }: Aged,
  upTo: UpTo,
): Promise<void> {
  const filesOf = await expireKeys({ stateDir, clusterId }, upTo);
  for (const place of homes.map((home) => hostPlace('home', home))) {
    // Its signer never existed now.
    if (upTo === 'authority') rmSync(place.clusterRecord(clusterId), { force: true });
    for (const node of nodes.filter(({ nodeId }) => existsSync(place.node(nodeId).config))) {
      for (const [name, text] of Object.entries(await filesOf(node))) {
        const path = join(place.node(node.nodeId).tlsDir, name);
        writeFileSync(`${path}.aged`, text, { mode: 0o600 });
        renameSync(`${path}.aged`, path);
      }
    }
  }
}

/** Only in the state folder. Returns a function that makes the expired files of a node. */
export async function expireKeys({ stateDir, clusterId }: { stateDir: string; clusterId: string }, upTo: UpTo) {
  const thenUnixMs = Date.now() - (upTo === 'authority' ? 11 : 6) * YEAR_MS;
  const keys = new ClusterKeys({ clustersDir: join(stateDir, 'clusters'), clusterId, clock: () => thenUnixMs });
  const gone = { nodes: /^n-/, clients: /^(n-|operator)/, authority: /\.(pem|key)$/ }[upTo];
  for (const name of readdirSync(keys.dir)) if (gone.test(name)) rmSync(join(keys.dir, name));
  await keys.ensure();
  return async (node: NodeView) => {
    const { authority, peer, client } = await keys.ofNode({ ...asFounder, ...node, clusterId, dataFolder: null });
    const ofPeer = { 'peer.pem': peer.certificate, 'peer.key': peer.key };
    return { 'ca.pem': authority, ...ofPeer, 'client.pem': client.certificate, 'client.key': client.key };
  };
}
