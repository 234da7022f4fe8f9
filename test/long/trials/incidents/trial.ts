/** Makes one incident, follows Synod's advice, heals it, and collects what Synod and the independent client saw of it. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Random } from '../../../../cluster-node/shared/basics/random.ts';
import { runChange } from '../../../../electron/contract/change-kinds.ts';
import type { IncidentExplanation } from '../../../../electron/contract/incidents/causes.ts';
import type { Period } from '../../../../electron/contract/basics/period.ts';
import { accepting, INTERRUPTION } from '../../../fixtures/engine/changes.ts';
import { succeeded } from '../../../fixtures/engine/engine-under-test.ts';
import { type FollowedAdvice, followAdvice, removeLimits } from './advice.ts';
import { type Evidence, type Glance, MAX_GREEN_MS, MAX_RED_MS } from './judge.ts';
import type { Kind } from './kinds.ts';
import type { Page } from './pager.ts';
import type { Testbed, TestbedNode } from './testbed.ts';
import { LEAD_MS, type Setting } from './troubles/trouble.ts';

/** An incident closes five seconds after its end, and the record lags by two. */
export const CALM_MS = 7500;
/** Opening the console starts three agents, which takes the machine's CPUs for a moment. It waits this long. */
const OPENING_MS = 1000;
const GLANCE_MS = 500;
/** A later resolution counts as missing. */
const RESOLUTION_MS = 40_000;

export interface Trial extends Evidence {
  readonly kind: string;
  readonly nodes: readonly string[];
  readonly explanation: IncidentExplanation;
  readonly answerMs: number;
  /** From before the preparation to after the recovery. */
  readonly whole: Period;
  readonly pages: readonly Page[];
  /** These are missing in older records. */
  readonly warnings?: readonly string[];
  readonly advice?: readonly FollowedAdvice[];
}

export interface Plan {
  readonly kind: Kind;
  readonly isConsoleClosed: boolean;
  readonly followsAdvice: boolean;
  readonly random: Random;
}

export async function makeTrial(
  testbed: Testbed,
  { kind, isConsoleClosed, followsAdvice, random }: Plan,
): Promise<Trial> {
  const parts = cast(kind, { testbed, leader: await testbed.whole(), random });
  const preparedUnixMs = Date.now();
  for (const { trouble, setting } of parts) await trouble.prepare?.(setting);
  const stopGlancing = isConsoleClosed ? null : glancing(testbed);
  try {
    await Promise.all([sleep(LEAD_MS), isConsoleClosed && testbed.closeConsole()]);
    const fromUnixMs = Date.now();
    const heals = await Promise.all(
      parts.map(({ trouble, setting }) => sleep(random.integer(0, 800)).then(() => trouble.make(setting))),
    );
    await sleep(lengthOf(kind, random));
    const asked = { fromUnixMs, toUnixMs: Date.now() };
    if (isConsoleClosed || kind.isAskedMeanwhile) await sleep(OPENING_MS);
    const early = followsAdvice || kind.isAskedMeanwhile ? await ask(testbed, asked) : null;
    const advice = followsAdvice && early ? await followAdvice(testbed, early.explanation) : [];
    await removeLimits(testbed, advice);
    // The healing of a trouble, and the independent client, know only the nodes that were there before.
    const hasLostNode = advice.some(({ change }) => change?.removedEndpoints.length);
    const healing = heals.map((heal) => heal());
    await (hasLostNode
      ? Promise.allSettled(healing)
      : Promise.all(healing).then(() => recovered(testbed, isConsoleClosed)));
    const meanwhile = kind.isAskedMeanwhile || hasLostNode ? early : null;
    const pages = await pagesSince(testbed, fromUnixMs, kind);
    if (kind.hasLaterFault) await injectFault(testbed, parts[0]?.setting.others[0]);
    const whole = { fromUnixMs: preparedUnixMs, toUnixMs: Date.now() };
    const incidents = await (await testbed.console()).incidents.list();
    const answer = meanwhile ?? (await ask(testbed, asked));
    return {
      kind: kind.name,
      nodes: parts.flatMap(({ trouble, setting }) => (trouble.isEverywhere ? [] : setting.node.name)),
      truths: parts.map(({ trouble, setting }) => ({
        cause: answer.explanation.causes.find(({ cause }) => cause === trouble.orCause)?.cause ?? trouble.cause,
        nodeId: trouble.isEverywhere ? null : setting.node.nodeId,
      })),
      ...answer,
      pages,
      warnings: testbed.pager.warningsSince(fromUnixMs),
      advice,
      isOngoing: kind.isAskedMeanwhile === true && parts.length > 1,
      whole,
      calls: testbed.witness.calls({ ...whole, fromUnixMs }),
      glances: stopGlancing?.() ?? null,
      incidents: incidents.filter((one) => one.clusterId !== null && one.seenAtUnixMs >= fromUnixMs),
    };
  } finally {
    stopGlancing?.();
  }
}

async function recovered(testbed: Testbed, isConsoleClosed: boolean): Promise<void> {
  await testbed.witness.served();
  const calm = sleep(CALM_MS);
  if (isConsoleClosed) await sleep(OPENING_MS);
  await testbed.whole();
  await calm;
}

async function pagesSince({ pager }: Testbed, fromUnixMs: number, { laterWarning, senders }: Kind): Promise<Page[]> {
  const isUnresolved = () => (pager.since(fromUnixMs).at(-1)?.status ?? (senders === 0 && 'firing')) === 'firing';
  const deadline = Date.now() + RESOLUTION_MS;
  const lacksWarning = () => laterWarning !== undefined && !pager.warningsSince(fromUnixMs).includes(laterWarning);
  while ((isUnresolved() || lacksWarning()) && Date.now() < deadline) await sleep(GLANCE_MS);
  return pager.since(fromUnixMs);
}

/** A trouble lasts longer than Synod may be wrong about it. */
function lengthOf({ parts, lastsMs }: Kind, random: Random): number {
  const lengths = parts.map(
    ({ trouble }) => trouble.lastsMs ?? (trouble.failsClient ? MAX_GREEN_MS + 5000 : MAX_RED_MS + 1500),
  );
  return (lastsMs ?? Math.max(...lengths)) * random.between(1, 1.15);
}

async function ask(testbed: Testbed, period: Period) {
  const { causes } = await testbed.console();
  const askedMs = performance.now();
  const explanation = await causes.explain({ clusterId: testbed.clusterId, ...period });
  return { explanation, answerMs: Math.round(performance.now() - askedMs) };
}

/** Notes the cluster's health until the returned function is called. */
function glancing(testbed: Testbed): () => Glance[] {
  const glances: Glance[] = [];
  const glance = async () => {
    const { clusters, atUnixMs } = await (await testbed.console()).fleet.get();
    glances.push(...clusters.map(({ health }) => ({ ...health, atUnixMs })));
  };
  const timer = setInterval(() => void glance(), GLANCE_MS);
  return () => {
    clearInterval(timer);
    return glances;
  };
}

async function injectFault(testbed: Testbed, node: TestbedNode | undefined): Promise<void> {
  const client = await testbed.console();
  const pause = { kind: 'pause', clusterId: testbed.clusterId, nodeId: node?.nodeId ?? '', ttlMs: 2000 } as const;
  await succeeded(client, (await runChange(client, pause, accepting(INTERRUPTION))).operationId);
  await sleep(pause.ttlMs + 2000);
}

/** Gives each trouble of the kind a node of its own. */
function cast(kind: Kind, { testbed, leader, random }: { testbed: Testbed; leader: TestbedNode; random: Random }) {
  const free = new Set(testbed.nodes);
  return kind.parts.map(({ trouble, role }) => {
    const node = random.pick([...free].filter((one) => role === 'any' || (role === 'leader') === (one === leader)));
    free.delete(node);
    const others = testbed.nodes.filter((one) => one !== node);
    const setting: Setting = { testbed, node, others, random: random.fork() };
    return { trouble, setting };
  });
}
