/** Somebody injected a fault. The other rules ignore this and detect the fault's effects. */
import { type Cause, type Found, inAudit, inChart, inJournal, nodeSeries } from '../cause.ts';
import { eventsOf, type Scene, type SceneNode } from '../facts.ts';
import { endingAt, overlap } from '../periods.ts';
import { lowest } from '../statistics.ts';

export const faultInjected: Cause = {
  title: 'Fault injected',
  find: (scene) => [...ofThisConsole(scene), ...scene.nodes.flatMap((node) => ofOtherConsoles(scene, node))],
  against: () => 'Neither this console nor a node recorded an injected fault.',
};

/** A fault that is still active says nothing about the part of the period that is in the future. */
function knownUntil({ toUnixMs, nodes }: Scene): number {
  return Math.min(toUnixMs, Math.max(...nodes.map(({ readAtUnixMs }) => readAtUnixMs)));
}

function ofThisConsole(scene: Scene): Found[] {
  return scene.faults.map(({ faultId, title, fromUnixMs, toUnixMs }) => {
    const span = { fromUnixMs, toUnixMs: toUnixMs ?? Math.max(fromUnixMs, knownUntil(scene)) };
    const act = scene.acts.find(
      (one) => ['faultInject', 'drillRun'].includes(one.kind) && overlap(one, endingAt(fromUnixMs, 0)),
    );
    return {
      ...span,
      nodes: [],
      text: `${act?.who ?? 'an operator'} had injected the fault "${title}"`,
      evidence: [
        inChart(
          span,
          nodeSeries(scene.nodes, 'commitP99Ms'),
          `The fault ${faultId} (${title}) was active ${scene.when(span)}.`,
        ),
        ...(act ? [inAudit(act)] : []),
      ],
    };
  });
}

const faultIdIn = (text: string) => /f-[a-z0-9]{8}/.exec(text)?.[0];

function ofOtherConsoles(scene: Scene, node: SceneNode): Found[] {
  return eventsOf(node, 'faultInjected')
    .filter(({ text }) => !scene.faults.some(({ faultId }) => faultId === faultIdIn(text)))
    .map(({ text, atUnixMs }) => {
      const ends = [
        ...eventsOf(node, 'faultEnded').filter((event) => faultIdIn(event.text) === faultIdIn(text)),
        ...node.absences,
      ].filter(({ toUnixMs }) => toUnixMs >= atUnixMs);
      const span = {
        fromUnixMs: atUnixMs,
        toUnixMs: Math.max(atUnixMs, lowest(ends, ({ fromUnixMs }) => fromUnixMs) ?? knownUntil(scene)),
      };
      return {
        ...span,
        nodes: [],
        text: `${node.name} had a fault injected by another console ${scene.when(span)}`,
        evidence: [inJournal(span, node, `${node.name} recorded: ${text}.`)],
      };
    });
}
