/** Follows the first advice of the status and of the explanation, by running the printed commands in a shell. */
import { setTimeout as sleep } from 'node:timers/promises';
import { remedyHintsFor } from '../../../../electron/cli/printing/hints.ts';
import { awaitProbedClusters } from '../../../../electron/cli/running/observed.ts';
import type { IncidentExplanation } from '../../../../electron/contract/incidents/causes.ts';
import { withoutStartOrHealRemedies, type Remedy } from '../../../../electron/contract/model/remedies.ts';
import { sh } from '../../../../electron/engine/hosts/ssh/basics/shell-command.ts';
import { openEngineSocket } from '../../../../electron/serve/socket-server.ts';
import { incidentFindingsByRole } from '../../../../electron/shared/post-mortem.ts';
import { synodArguments } from '../../../fixtures/built.ts';
import { attempt } from '../../../lab/command.ts';
import type { ObservedChange } from './harm.ts';
import { QUOTA_BYTES, type Testbed } from './testbed.ts';

/** Twice the timeout of the independent client. */
const OBSERVED_MS = 6000;
const READ_TIMEOUT_MS = 30_000;
const CHANGE_TIMEOUT_MS = 90_000;
const KILLED = 137;
export const USAGE_EXIT_CODE = 2;

const READING = new Set<Remedy['kind']>([
  'showStatus',
  'showAccess',
  'showClients',
  'showChanges',
  'showLog',
  'showPlan',
  'showHost',
  'readRunbook',
  'checkHosts',
]);
/** These leave the members, settings and certificates as the next trial expects them. */
const TRANSIENT = new Set<Remedy['kind']>([
  'startNode',
  'restartNode',
  'applyPlan',
  'healFaults',
  'disarmAlarms',
  'revokeLeases',
  'limitClient',
  'unlimitClient',
]);

interface Advice {
  readonly source: 'status' | 'explanation';
  readonly text: string;
  readonly remedies: readonly Remedy[];
}

export interface FollowedAdvice extends Advice {
  /** Empty: Synod cannot run it. It is work on a host or in an application, or needs a value that only a person knows. */
  readonly commands: readonly { readonly line: string; readonly exitCode: number; readonly stderr: string }[];
  /** Missing: nothing ran that could change the cluster. */
  readonly change?: ObservedChange;
}

/** Call this while the trouble lasts. */
export async function followAdvice(testbed: Testbed, explanation: IncidentExplanation): Promise<FollowedAdvice[]> {
  const followed: FollowedAdvice[] = [];
  for (const advice of await firstAdvice(testbed, explanation))
    if (!followed.some(isLasting)) followed.push(await follow(testbed, advice));
  return followed;
}

/** Whether it has changed the cluster for good, or its operation is still running. */
export function isLasting({ change, commands, remedies: [first] }: FollowedAdvice): boolean {
  if (change === undefined || first === undefined) return false;
  return !TRANSIENT.has(first.kind) || commands.some(({ exitCode }) => exitCode === KILLED);
}

/** A limit would keep the troublemaker from cleaning up, and from making the next trouble. */
export async function removeLimits(testbed: Testbed, followed: readonly FollowedAdvice[]): Promise<void> {
  for (const [first] of followed.map(({ remedies }) => remedies))
    if (first?.kind === 'limitClient') await run(testbed, commandOf({ ...first, kind: 'unlimitClient' }));
}

async function firstAdvice(testbed: Testbed, explanation: IncidentExplanation): Promise<Advice[]> {
  const [cluster] = await awaitProbedClusters(await testbed.console(), testbed.clusterId);
  const [finding] = incidentFindingsByRole(explanation).todo;
  const all: Advice[] = [
    {
      source: 'status',
      text: cluster?.wayOut?.nextStep ?? '',
      remedies: [...(cluster?.wayOut?.remedies ?? []), ...withoutStartOrHealRemedies(cluster?.health.remedies)],
    },
    { source: 'explanation', text: finding?.nextStep ?? '', remedies: finding?.remedies ?? [] },
  ];
  const steps = all.map(({ text, remedies: [first] }) => (first ? commandOf(first) : text));
  return all.filter((_, at) => steps[at] !== '' && steps.indexOf(steps[at] ?? '') === at);
}

async function follow(testbed: Testbed, advice: Advice): Promise<FollowedAdvice> {
  const [first] = advice.remedies;
  if (first === undefined) return { ...advice, commands: [] };
  const needsHost = first.kind === 'replaceNode' && first.host === undefined;
  const remedy = needsHost ? { ...first, host: await testbed.addSpareHost() } : first;
  const line = commandOf(remedy).replace('--quota SIZE', `--quota ${2 * QUOTA_BYTES}B`);
  if (/ [A-Z]{2,}( |$)/.test(line)) return { ...advice, commands: [] };
  if (READING.has(first.kind)) return { ...advice, commands: [await run(testbed, line, READ_TIMEOUT_MS)] };
  const fromUnixMs = Date.now();
  const commands = [await run(testbed, line)];
  // A new setting has no effect until it is applied.
  if (line.startsWith('synod cluster configure ') && commands[0]?.exitCode === 0)
    commands.push(await run(testbed, `${commandOf({ ...first, kind: 'applyPlan' })} --yes`));
  await sleep(OBSERVED_MS);
  const toUnixMs = Date.now();
  const [cluster] = (await (await testbed.console()).fleet.get()).clusters;
  const removedEndpoints = testbed.nodes.flatMap(({ nodeId }, at) =>
    cluster?.nodes.some((one) => one.nodeId === nodeId && one.standing === 'voter') === false ? at : [],
  );
  return { ...advice, commands, change: { fromUnixMs, toUnixMs, removedEndpoints } };
}

function commandOf(remedy: Remedy): string {
  const [hint = ''] = remedyHintsFor({ remedies: [remedy] }, []);
  return hint.slice(hint.indexOf('synod '));
}

/** Runs the command in the open console's engine. If it asks for consent, runs the command that it prints for that. */
async function run(testbed: Testbed, printed: string, timeoutMs = CHANGE_TIMEOUT_MS) {
  const program = sh`synod() { exec env ${[`SYNOD_STATE=${testbed.stateDir}`, process.execPath, ...synodArguments()]} "$@"; }`;
  const enter = async (line: string) => {
    const { exitCode, stderr } = await attempt(['sh', '-c', `${program}; ${line}`], { timeoutMs });
    return { line, exitCode, stderr };
  };
  const socket = await openEngineSocket(await testbed.engine(), testbed.stateDir);
  try {
    const asked = await enter(printed);
    const confirmed = /To (?:confirm|run it): (synod .*)$/m.exec(asked.stderr)?.[1];
    return confirmed === undefined ? asked : await enter(confirmed);
  } finally {
    await socket.close();
  }
}
