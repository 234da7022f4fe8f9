/** Holds a console's status against the record of the writer in its own network, all day long. */
import type { ClusterView } from '../../../electron/contract/model/model.ts';
import type { NodeProcess } from './node/process.ts';
import type { Operator } from './operator.ts';
import type { World } from './world.ts';

export const NEAR_WRITER = 'writer-1';
const LOOK_MS = 2000;
/** Samples, elections and a client's own timeouts each take seconds. */
const WRONG_FOR_MS = 8000;

export function watchVerdicts(world: World, operator: Operator): void {
  const { scheduler, clients, story } = world;
  let wrong: { readonly level: string; readonly sinceMs: number } | null = null;
  const isWrong = ({ health: { level }, generationNumber, nodes, lifecycle }: ClusterView) => {
    const last = clients.acknowledged.findLast(({ key }) => key.startsWith(`${NEAR_WRITER}/`));
    const isServed = last !== undefined && scheduler.nowMs - last.atMs < LOOK_MS;
    // Only a host that is away or has no agent leaves the console in doubt. A destruction removes agents, and is no outage.
    const isInstalled = lifecycle === 'provisioned' || (lifecycle !== 'destroying' && world.nodes.running().length > 0);
    const canKnow = world.isWhole && !world.hasLostDisk && isInstalled;
    if (!isServed) return level !== 'bad' && (level !== 'unknown' || canKnow);
    // Former members that still serve are not the cluster, even if another console has given them the same generation number.
    const isOwn = ({ node }: NodeProcess) =>
      node.generationId === last.generationId && nodes.some(({ nodeId }) => nodeId === node.self.nodeId);
    return level === 'bad' && last.generation === generationNumber && world.nodes.running().some(isOwn);
  };
  const look = () => {
    scheduler.after(LOOK_MS, look);
    const [cluster] = clients.areIdle ? [] : (operator.fleet?.clusterViews() ?? []);
    if (cluster !== undefined) story.count(`verdicts ${cluster.health.level}`);
    if (cluster === undefined || !isWrong(cluster)) return void (wrong = null);
    const { level, headline, detail } = cluster.health;
    if (wrong?.level !== level) wrong = { level, sinceMs: scheduler.nowMs };
    if (scheduler.nowMs - wrong.sinceMs >= WRONG_FOR_MS)
      story.fail(
        'the verdict is what clients see',
        `the writer ${level !== 'bad' ? 'fails' : 'is served'}, and ${operator.name} reads ${level}: ${headline} ${detail}`,
      );
  };
  look();
}
