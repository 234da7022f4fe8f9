/** A node fetched a snapshot, or worked through slots that the others had decided long before. */
import { type Cause, inChart, inJournal, nodeSeries } from '../cause.ts';
import { eventsOf, type Sample, type Scene, type SceneNode } from '../facts.ts';
import { during, endingAt, episodesOf, spanOf } from '../periods.ts';

const BEHIND_MS = 2000;

export const catchUp: Cause = {
  title: 'Catch-up',
  find: (scene) =>
    scene.nodes.flatMap((node) => {
      const fetched = eventsOf(node, 'snapshotFetched');
      return episodesOf([...fetched, ...gaining(scene, node)]).map((episode) => ({
        ...spanOf(episode),
        nodes: [node],
        text: `${node.name} caught up with the others ${scene.when(episode)}`,
        evidence: [
          inChart(
            episode,
            nodeSeries(scene.nodes, 'appliedUpTo'),
            `${node.name} was behind the others ${scene.when(episode)}.`,
          ),
          ...during(fetched, episode).map((event) => inJournal(event, node, `${node.name} ${event.text}.`)),
        ],
        symptomOf: ['slowDisk', 'cpuStarved', 'paused', 'linkCut', 'linkLossy', 'linkSlow'],
      }));
    }),
  against: () => 'No node fetched a snapshot or worked through a backlog.',
};

/**
 * Samples in which the node applied slots but was still behind the slot that another node had reached `BEHIND_MS`
 * earlier.
 */
function gaining(scene: Scene, { samples }: SceneNode): Sample[] {
  return samples.filter(({ appliedUpTo, atUnixMs, spanMs }, at) => {
    if (appliedUpTo === null || appliedUpTo <= (samples[at - 1]?.appliedUpTo ?? appliedUpTo)) return false;
    const earlier = endingAt(atUnixMs - BEHIND_MS, spanMs);
    return scene.nodes.some((other) =>
      during(other.samples, earlier).some(
        (then) => then.atUnixMs <= earlier.toUnixMs && (then.appliedUpTo ?? 0) > appliedUpTo,
      ),
    );
  });
}
