/** What a drill would do to a cluster as it is now. Each step is checked again just before it runs. */
import {
  pluralize,
  formatBytes,
  formatDuration,
  formatList,
} from '../../../../cluster-node/shared/contract/common/wording.ts';
import { faultLayers } from '../../../../cluster-node/shared/contract/faults/fault-description.ts';
import type { DrillPreview } from '../../../contract/drills/drills.ts';
import { NO_CLIENT_SERVED_MESSAGE, servesNoClient } from '../../changes/actions/faults/traffic.ts';
import { actionKindOf } from '../../changes/actions/registry.ts';
import { healthOf } from '../../monitoring/status/cluster-health.ts';
import type { ClusterStatus } from '../../monitoring/status/cluster-status.ts';
import {
  availabilityAt,
  type Connectivity,
  connectivityNow,
  quorumSummary,
} from '../../monitoring/status/connectivity.ts';
import { maintenanceCautions } from '../../monitoring/status/maintenance.ts';
import { possiblyActiveFaults } from '../../monitoring/status/observed-cluster.ts';
import { undoRemedies } from '../../monitoring/status/undo-remedies.ts';
import { type Advice, advice, joinAdvice, refusalAndWarningFields } from '../../state/failures/pure/advice.ts';
import type { AppProbeRequest } from '../file/app-probes.ts';
import { type Drill, roleForDrill } from '../file/drill-file.ts';
import { quotaShortfall } from '../file/load.ts';
import { type DrilledCluster, type FleetHosts, type DrillActionOf, DrillActionGenerator } from '../file/actions.ts';
import { equivalentFaultFor } from '../file/custom-fault.ts';
import { drilledClusterOf } from '../run/running.ts';

const TRIED_SEEDS = 32;

interface Setting {
  readonly status: ClusterStatus;
  readonly seed: number;
  readonly hosts?: FleetHosts;
  /** Why this change of members is impossible. null: no reason is known. */
  readonly flawOf: (move: DrillActionOf<'members'>) => string | null;
  /** Like `flawOf`, for an application probe. */
  readonly flawOfProbe?: (question: AppProbeRequest) => string | null;
}

export function drillPreviewOf(drill: Drill, setting: Setting): DrillPreview {
  const { status } = setting;
  const { detail } = healthOf(status);
  const hasQuorum = status.working.length >= status.quorumSize;
  const { refusals, warnings, refusedLines } = hasQuorum
    ? checkSteps(drill, setting)
    : { refusals: [advice(detail, ...undoRemedies(status))], warnings: [], refusedLines: [] };
  const deleting = drill.steps.find(({ verb }) => verb === 'remove' || verb === 'replace');
  return {
    name: drill.name,
    about: drill.about,
    role: roleForDrill(drill),
    steps: drill.steps.map(({ name }) => name),
    expects: drill.expect.map(({ name, wanted }) => `${name}: ${wanted}`),
    aborts: drill.aborts.map(({ text }) => text),
    ...refusalAndWarningFields(refusals, [
      ...(hasQuorum && status.working.length < status.voters.length ? [detail] : []),
      ...possiblyActiveFaults(status.faults).map(({ title }) => `The drill also heals the existing fault ${title}.`),
      ...maintenanceCautions(status).map(({ cause }) => cause),
      ...warnings,
      ...undosAtRisk(drill, setting),
    ]),
    refusedLines,
    layers: layersIn(drill, setting),
    ...(drill.load && {
      load: `${drill.load.rate} requests per second, with values of ${formatBytes(drill.load.valueBytes)}`,
    }),
    probes: drill.probes.map(({ name, text }) => `${name}: ${text}`),
    commands: drill.probes.flatMap(({ name, question }) =>
      question.kind === 'run' ? { probe: name, host: question.host, command: question.command } : [],
    ),
    stepCommands: [...new Set(drill.steps.flatMap(({ command }) => command ?? []))],
    ...(hasQuorum ? forecast(drill, setting) : { stopsWrites: null }),
    deletesData: deleting ? `Step "${deleting.name}" deletes a node and its data.` : null,
  };
}

/**
 * Lists the commands that the drill may run. Any node may hold a role by the time a step runs, so this tries every
 * leader and many seeds.
 */
export function possibleDrillCommands({ steps }: Drill, { status, hosts }: Pick<Setting, 'status' | 'hosts'>) {
  if (!steps.some(({ command }) => command)) return [];
  const drilled = drilledClusterOf(status);
  return Array.from({ length: TRIED_SEEDS }, (_, seed) => {
    const moves = new DrillActionGenerator(steps, seed, hosts);
    const leader = drilled.nodes[seed % drilled.nodes.length]?.memberSlot ?? null;
    return steps.flatMap((step) => {
      const move = moves.of(step, { ...drilled, leader });
      return typeof move !== 'string' && move.kind === 'command' ? { line: step.line, move } : [];
    });
  }).flat();
}

function undosAtRisk(drill: Drill, setting: Setting): string[] {
  const atRisk = possibleDrillCommands(drill, setting).filter(({ move }) =>
    move.stops.some(({ hostId }) => hostId === move.hostId),
  );
  const lines = new Set(atRisk.map(({ line }) => line));
  return [...lines].map(
    (line) =>
      `The command on line ${line} may stop the node on the host that holds its undo. If it cuts that host's power, nothing will turn the host on again. Run the command on a host without a node.`,
  );
}

function layersIn({ steps }: Drill, { status, seed }: Setting): string[] {
  const moves = new DrillActionGenerator(steps, seed);
  const layers = steps.map((step) => {
    const move = moves.of(step, drilledClusterOf(status));
    if (typeof move === 'string' || move.kind !== 'act') return undefined;
    return actionKindOf(move.action).consequence(status, move.action).actsIn;
  });
  return faultLayers.flatMap((layer) => {
    const numbers = layers.flatMap((one, at) => (one === layer ? String(at + 1) : []));
    if (numbers.length === 0) return [];
    const what = numbers.length === 1 ? 'The fault of step' : 'The faults of steps';
    const how =
      layer === 'kernel' ? 'real packets, with firewall rules' : "only the nodes' own traffic, without firewall rules";
    return `${what} ${formatList(numbers)} ${numbers.length === 1 ? 'affects' : 'affect'} ${how}.`;
  });
}

/** Tries each step by itself on the present cluster. */
function checkSteps({ steps, probes, load, budgetMs }: Drill, { status, seed, hosts, flawOf, flawOfProbe }: Setting) {
  const moves = new DrillActionGenerator(steps, seed, hosts);
  const refusals: Advice[] = [];
  const warnings: Advice[] = [];
  const refusedLines: NonNullable<DrillPreview['refusedLines']> = [];
  let hasOtherMembers = false;
  let waitedMs = 0;
  for (const [at, step] of steps.entries()) {
    const move = moves.of(step, drilledClusterOf(status));
    const before = refusals.length;
    const object = (flaw: Advice) =>
      (hasOtherMembers ? warnings : refusals).push(joinAdvice([`Step ${at + 1}:`, flaw]));
    if (typeof move === 'string') object(`${move}.`);
    else if (move.kind === 'wait') waitedMs += move.ms;
    else if (move.kind === 'act') actionKindOf(move.action).consequence(status, move.action).refusals.forEach(object);
    else if (move.kind === 'members') {
      const flaw = flawOf(move);
      if (flaw !== null) refusals.push(`Step ${at + 1}: ${flaw}.`);
      hasOtherMembers = true;
    }
    for (const message of refusalAndWarningFields(refusals.slice(before), []).refusals)
      refusedLines.push({ line: step.line, message });
  }
  for (const { name, line, question } of probes) {
    const flaw = flawOfProbe?.(question);
    if (!flaw) continue;
    const message = `Probe ${name}: ${flaw}.`;
    refusals.push(message);
    refusedLines.push({ line, message });
  }
  const lack =
    load &&
    quotaShortfall(
      load,
      status.members.flatMap(({ sample }) => sample?.store ?? []),
    );
  if (lack) refusals.push(lack);
  if (waitedMs > budgetMs)
    refusals.push(
      `The steps wait for ${formatDuration(waitedMs)}, but the budget is ${formatDuration(budgetMs)}: set a longer "budget".`,
    );
  return { refusals, warnings, refusedLines };
}

/**
 * Predicts each fault's effect on the quorum, given the existing outages and the faults of earlier steps. Only `wait`
 * steps advance time, so faults overlap at least as much as in a real run. The forecast ends at the first step that
 * changes the number of voters.
 */
function forecast({ steps }: Drill, { status, seed, hosts }: Setting): Pick<DrillPreview, 'effects' | 'stopsWrites'> {
  const effects: DrillPreview['effects'] = [];
  const moves = new DrillActionGenerator(steps, seed, hosts);
  const now = connectivityNow(status);
  let held: { after: Connectivity; shutsOut: readonly number[]; untilMs: number }[] = [];
  let atMs = 0;
  const connectivity = () =>
    held.filter(({ untilMs }) => untilMs > atMs).reduce((sum, { after }) => combined(sum, after, now), now);
  for (const step of steps) {
    const before = drilledIn(status, connectivity());
    const move = moves.of(step, before);
    if (typeof move === 'string') continue;
    if (move.kind === 'members' && (move.leaves === null || move.comesOn === null)) break;
    if (move.kind === 'wait') atMs += move.ms;
    if (move.kind === 'heal' || (move.kind === 'until' && move.event === 'healthy')) held = [];
    const action = move.kind === 'command' ? equivalentFaultFor(move) : move.kind === 'act' ? move.action : null;
    if (action === null) continue;
    const { after, shutsOut = [] } = actionKindOf(action).consequence(status, action);
    const then = combined(connectivity(), after, now);
    const { writable, working, voters, size } = quorumSummary(then, status);
    if (writable !== true)
      return {
        effects,
        stopsWrites: `Step "${step.name}" ${writable === null ? 'may stop' : 'stops'} writes: ${working} of ${voters} voters would work together, and ${size} are needed.`,
      };
    if ('ttlMs' in action) held.push({ after, shutsOut, untilMs: atMs + action.ttlMs });
    const closed = held.flatMap((one) => (one.untilMs > atMs ? one.shutsOut : []));
    if (servesNoClient(status, { after: connectivity(), shutsOut: closed }))
      return { effects, stopsWrites: `Step "${step.name}" may stop writes: ${NO_CLIENT_SERVED_MESSAGE}.` };
    const movesLeader = action.kind === 'failover' || drilledIn(status, then).leader !== before.leader;
    const tolerated = working > size ? pluralize(working - size, 'further failure') : 'no further failure';
    const quorum = `${working} of ${voters} voters keep working and can tolerate ${tolerated}.`;
    effects.push({
      step: step.name,
      text: movesLeader ? `Writes pause until there is a new leader. ${quorum}` : quorum,
    });
  }
  return { effects, stopsWrites: null };
}

/** Adds to `sum` what an action changes between `now` and `after`. */
function combined(sum: Connectivity, after: Connectivity, now: Connectivity): Connectivity {
  return {
    ...sum,
    alive: sum.alive.filter((slot) => after.alive.includes(slot)),
    unheard: [...sum.unheard, ...after.unheard.filter((slot) => sum.alive.includes(slot))],
    cut: [...sum.cut, ...after.cut],
    impairments: [...sum.impairments, ...after.impairments.slice(now.impairments.length)],
  };
}

function drilledIn(status: ClusterStatus, connectivity: Connectivity): DrilledCluster {
  const { leader, candidates } = availabilityAt(connectivity, status.quorumSize);
  const drilled = drilledClusterOf(status);
  const nodes = drilled.nodes.map((member) =>
    Object.assign({}, member, { alive: connectivity.alive.includes(member.memberSlot) }),
  );
  return { ...drilled, nodes, leader: leader ?? candidates[0] ?? null };
}
