/** Summarizes a verdict in one short sentence: what clients get, the main cause, and what Synod itself is doing. */
import { formatList } from '../contract/common/wording.ts';
import { causeCatalog } from './causes/catalog.ts';
import { isDueToFaults } from './causes/fault-reach.ts';
import { healthConditions, type HealthFinding, isCausedByChange, type HealthVerdict } from './judge.ts';
import { networkPathConditions } from './link-conditions.ts';
import { isVotingNode } from './quorum.ts';
import { isDueToDisks } from './stalls.ts';

/** Above this number, nodes are counted instead of named. */
const MAX_NAMES = 2;
const PLURALS: Readonly<Record<string, string>> = {
  is: 'are',
  has: 'have',
  does: 'do',
  raises: 'raise',
  keeps: 'keep',
};

/** `ifServed` begins the sentence while all clients can write. */
export function healthHeadlineOf(verdict: HealthVerdict, ifServed: string): string {
  const [effect, cause] = [effectIn(verdict), describeMainCause(verdict)];
  const { change, phase } = verdict.situation;
  const doing =
    phase !== undefined && effect !== undefined && change?.state !== 'blocking' ? undefined : change?.clause;
  if (
    verdict.level === 'bad' &&
    doing &&
    (change?.state === 'blocking' || (change?.state === 'running' && cause === null))
  )
    return `${effect}: ${doing}.`;
  const because = cause === null ? '' : `${effect === undefined ? ', but' : ':'} ${cause}`;
  return `${effect ?? ifServed}${because}${doing ? `; ${doing}` : ''}.`;
}

/** The main finding as a clause: the cause, or else the symptom that is closest to it. */
export function describeMainCause(verdict: HealthVerdict): string | null {
  const cause = mainCauseOf(verdict);
  if (cause === undefined) return null;
  const { client, isPartial, mayBeNew } = cause.ofClients ?? {};
  if (cause.ofClients?.kind === 'keysMissing') return `keys that ${client} reads were deleted`;
  if (client !== undefined)
    return isPartial || mayBeNew ? `requests of ${client} keep failing` : `${client} is locked out`;
  const alike = verdict.findings.flatMap(({ condition, node }) => (condition === cause.condition && node) || []);
  const nodes = cause.diagnosis && (cause.diagnosis.isShared || !cause.node) ? cause.diagnosis.nodes : alike;
  const names = [...new Set(nodes.map(({ name }) => name))];
  if (names.length === 0) return `the cluster ${conditionPhrase(cause, 1)}`;
  // If several disks are slow, call them all slow: which of them has waited long enough to count as hanging is chance.
  const condition = cause.condition === 'diskHangs' && nodes.length > alike.length ? 'diskSlow' : cause.condition;
  const counted = `${names.length === verdict.situation.nodes.length ? 'all ' : ''}${names.length} nodes`;
  return `${names.length > MAX_NAMES ? counted : formatList(names)} ${conditionPhrase({ condition }, names.length)}`;
}

export function mainCauseOf(verdict: HealthVerdict): HealthFinding | undefined {
  const { findings, level, situation } = verdict;
  const { quorum, clients } = situation;
  if (level === 'unknown') return undefined;
  const causes = findings.filter(
    (one) => one.health === 'warn' && one.condition !== 'changeUnfinished' && !isCausedByChange(one, situation),
  );
  const works = new Set([...quorum.working, ...quorum.vouchedFor]);
  const [failure] = clients.findings;
  const waitingForDisk = failure && isDueToDisks(failure, situation) ? failure.memberSlots : [];
  const isMain = ({ condition, node, ofClients }: HealthFinding) => {
    if (quorum.hasQuorum === false)
      return node
        ? !works.has(node.memberSlot)
        : condition === 'certificatesExpired' || condition in networkPathConditions;
    const isOfDisk = condition === 'diskHangs' || condition === 'diskSlow';
    if (isOfDisk && node && waitingForDisk.includes(node.memberSlot)) return true;
    // A node that does not work explains why its own clients get no responses.
    if (
      failure?.kind === 'timedOut' &&
      node &&
      !works.has(node.memberSlot) &&
      failure.memberSlots.includes(node.memberSlot)
    )
      return true;
    const explains = healthConditions[condition].explains?.some((kind) => kind === failure?.kind);
    return effectIn(verdict) === undefined || explains || ofClients?.client !== undefined;
  };
  // While most disks hang, repairing a single node does not help.
  const isCommon = ({ condition, diagnosis }: HealthFinding) =>
    condition === 'diskHangs' && level === 'bad' && (diagnosis?.nodes.length ?? 0) >= quorum.size;
  const real = quorum.hasQuorum === false ? realFailureBesideFaults(verdict, causes) : undefined;
  const first = causes.filter(isCommon).find(isMain) ?? real ?? causes.find(isMain);
  // A node that reports its crashes runs again, so a cause that holds now matters more.
  const main = (first?.condition === 'nodeCrashing' && causes.find((one) => one.diagnosis && isMain(one))) || first;
  // Name the injected fault as the cause, because a node cannot tell an injected fault from a real one.
  return main?.node?.isDisabled ? causes.find(({ condition }) => condition === 'faultInjected') : main;
}

/** While faults are injected, the worst finding at a voter that is out of service for another reason. */
export function realFailureBesideFaults({ findings, situation }: HealthVerdict, among = findings) {
  const { faults = [], voters, quorum } = situation;
  return among.find((finding) => {
    const { node, diagnosis } = finding;
    if (faults.length === 0 || !node || node.isDisabled || isVotingNode(node)) return false;
    if (!voters.includes(node.memberSlot) || quorum.vouchedFor.includes(node.memberSlot)) return false;
    const isWorst = finding === among.find((one) => one.node === node);
    return isWorst && !isDueToFaults(faults, { name: diagnosis?.name, nodes: [node] });
  });
}

/** A sentence with the cause of a finding. Empty: none is known, or the finding's own words say it. */
export function describeFindingCause({ condition, diagnosis, node, alarm }: HealthFinding): string[] {
  const isSaid = !node || alarm || node.absence === 'exited' || condition === 'nodeStarved';
  if (!diagnosis || isSaid || (diagnosis.name === healthConditions[condition].cause && !diagnosis.isShared)) return [];
  return [`Cause: ${causeCatalog[diagnosis.name].brief(formatList(diagnosis.nodes.map(({ name }) => name)))}.`];
}

/** The phrase that describes a condition for the given number of nodes. */
export function conditionPhrase({ condition }: Pick<HealthFinding, 'condition'>, count: number): string {
  const [present] = healthConditions[condition].says;
  return count === 1 ? present : present.replace(/^\w+/, (verb) => PLURALS[verb] ?? verb);
}

/** undefined: all clients can write. */
function effectIn({ findings, level }: HealthVerdict): string | undefined {
  return findings
    .filter(({ health }) => health === level)
    .map(({ headline, condition }) => headline ?? healthConditions[condition].headline)
    .find(Boolean);
}
