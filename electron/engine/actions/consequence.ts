/**
 * Computes what an action would do: which voters would still run, which links would be cut, who could lead, and how
 * long writes would stop. Pure. Impossible actions are refused. Dangerous ones only get a warning, because Synod is
 * also for breaking a cluster on purpose. An action whose goal is already reached is not refused; it does nothing.
 */
import type { Action, Consequence } from '../../contract/actions.ts';
import { objections } from '../status/advice.ts';
import { hangingDisks } from '../status/cluster-health.ts';
import { courseNow, outlookAt, quorumOutlook } from '../status/connectivity.ts';
import { type Picture, pictureOf } from '../status/cluster-status.ts';
import type { Situation } from '../status/observed-cluster.ts';
import { listed } from '../status/wording.ts';
import type { Draft } from './draft.ts';
import { kindOf } from './registry.ts';

export function consequenceOf(situation: Situation, action: Action): Consequence {
  const picture = pictureOf(situation);
  const already = alreadyThere(picture, action);
  const draft = already === null ? kindOf(action).consequence(picture, action) : nothingToDo(picture, already);
  return { ...completed(picture, draft), words: wordsOf(picture, action) };
}

/** "node-2 leads already; nothing to do." null: there is something to do, or that is unknown. */
export function alreadyThere(picture: Picture, action: Action): string | null {
  const what = kindOf(action).already?.(picture, action) ?? null;
  return what === null ? null : `${what} already; nothing to do.`;
}

export function wordsOf(picture: Picture, action: Action): Consequence['words'] {
  const kind = kindOf(action);
  const own = kind.words?.(picture, action);
  const title = kind.title(picture, action);
  const targetId = 'nodeId' in action ? action.nodeId : action.clusterId;
  return { title, run: title, targetId, tone: 'plain', ...own };
}

function nothingToDo(picture: Picture, already: string): Draft {
  const after = courseNow(picture);
  return { refusals: [], warnings: [already], runs: [], after, interruptionMs: 0, quorumBackMs: null, undo: null };
}

function completed(picture: Picture, draft: Draft): Omit<Consequence, 'words'> {
  const before = quorumOutlook(courseNow(picture), picture);
  const after = quorumOutlook(draft.after, picture);
  const outlook = outlookAt(draft.after, picture.quorumSize);
  const predicted = picture.members.find((member) => member.memberSlot === outlook.leader);
  const unheard = picture.members.filter((member) => member.alive === null).map((member) => member.name);
  const warnings = [...draft.warnings];
  if (before.writable !== false && after.writable !== true) warnings.unshift(quorumLoss(after));
  else if (after.writable && after.tolerates === 0 && before.tolerates > 0)
    warnings.push(`${draft.quorumBackMs === null ? 'Afterwards' : 'Until then'} no further failure is tolerated.`);
  warnings.push(...hangingDisks(picture));
  if (unheard.length > 0)
    warnings.push(
      `${listed(unheard)} ${unheard.length === 1 ? 'is' : 'are'} not reporting; the figures count only the other nodes.`,
    );
  return {
    ...objections(draft.refusals, warnings),
    runs: draft.runs,
    before,
    after,
    predictedLeader: predicted?.nodeId ?? null,
    expectedUnavailabilityMs: after.writable === true ? draft.interruptionMs : draft.quorumBackMs,
    undo: draft.undo,
    cutLinks: draft.cutLinks ?? [],
  };
}

function quorumLoss(after: Consequence['after']): string {
  const working = `${after.working} of ${after.voters} voters would work together, ${after.size} ${after.size === 1 ? 'is' : 'are'} needed.`;
  return after.writable === null ? `Writes may stop: ${working}` : `Writes stop: ${working}`;
}
