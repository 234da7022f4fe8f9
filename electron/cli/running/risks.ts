/** How a command gets consent to the risks of a change: one question at a terminal, or each risk's option in a script. */
import { faultKinds } from '../../../cluster-node/shared/contract/faults/fault-kinds.ts';
import type { ChangeKind } from '../../contract/change-kinds.ts';
import type { Risk } from '../../contract/changes/risks.ts';
import { formatRerunCommand, type OptionOverrides } from '../printing/rerun-command.ts';
import { Declined, OnlyShown, UsageError } from '../printing/errors.ts';
import { printNote } from '../printing/result.ts';
import { canAsk, consentingOption, type ConsentOptions, type ConsentRequest, hasConsent, saysYes } from './consent.ts';

/** The option that accepts each risk in a script. null: the command's confirmation, such as `--yes`, accepts it. */
const acceptingOptions = {
  interruption: null,
  consequence: null,
  deletion: null,
  outage: { name: 'acceptOutage', flag: '--accept-outage' },
  lockout: { name: 'refuseClients', flag: '--refuse-clients' },
  exposure: { name: 'disableAuth', flag: '--disable-auth' },
  loss: { name: 'acceptLoss', flag: '--accept-loss' },
  downgrade: { name: 'allowDowngrade', flag: '--allow-downgrade' },
} as const satisfies Record<Risk['kind'], object | null>;

type RiskOption = NonNullable<(typeof acceptingOptions)[Risk['kind']]>['name'];
export type RiskOptions = ConsentOptions & { readonly [_ in RiskOption | 'finish']?: boolean | undefined };

/** The options that a script needs for these risks, besides its confirmation. */
export function flagsAccepting(risks: readonly Risk[] = []): string[] {
  return [
    ...new Set(risks.flatMap(({ kind, isPossible }) => (isPossible ? [] : (acceptingOptions[kind]?.flag ?? [])))),
  ];
}

export const deletedNames = (risks: readonly Risk[] = []): string[] =>
  risks.flatMap(({ kind, subject }) => (kind === 'deletion' && subject !== undefined ? subject : []));

/** A change, and how its command asks. With `what`, `question` or `show`, it asks even if there is no risk. */
export interface RiskQuestion extends Omit<ConsentRequest, 'by' | 'lead'> {
  readonly kind: ChangeKind;
  readonly risks: readonly Risk[];
}

/** Returns the accepted risks. Throws UsageError or OnlyShown, with the command that accepts them all. */
export async function acceptRisks(given: RiskOptions, change: RiskQuestion): Promise<Risk[]> {
  const accepted = change.risks.filter((risk) => !risk.isPossible || hasOptionFor(given, risk));
  const { matter, open, needsConfirmation } = findOpenRisks(given, change);
  // The run refuses a loss that is not accepted, and says how to avoid it.
  if (!needsConfirmation && open.every(({ kind }) => kind === 'loss'))
    return accepted.filter((risk) => !open.includes(risk));
  const asked = { ...matter, ...wordQuestion(matter, open, needsConfirmation) };
  asked.show?.();
  const asks = canAsk(given, asked) && !open.some(needsOptionAtTerminal);
  if (asks && (await saysYes(asked))) return accepted;
  const flags = flagsAccepting(open);
  const options: OptionOverrides = Object.fromEntries(flags.map((flag) => [flag, true]));
  const confirmation = needsConfirmation && consentingOption(matter);
  const command = formatRerunCommand({ ...matter.pinned, ...options, ...confirmation });
  if (asked.show) throw new OnlyShown(`Nothing was changed. To run it: ${command}`);
  if (asks) throw new Declined();
  if (needsConfirmation || flags.length > 0) throw refusalOf(open, asked.what, command);
  printNote(`warning: ${asked.what} Use --yes to avoid this warning.`);
  return accepted;
}

/** `open`: the risks that no option accepts. `matter.show` is missing if the options make the preview needless. */
export function findOpenRisks(given: RiskOptions, change: RiskQuestion) {
  const { kind, risks, names = deletedNames(risks) } = change;
  const matter = { ...change, names, by: confirmingOptions(kind, names) };
  const isConfirmed = hasConsent(given, matter);
  const open = risks.filter((risk) => {
    if (risk.isPossible) return false;
    // `--finish` accepts a lockout in a script, but a person is still asked.
    if (risk.kind === 'lockout' && given.finish) return !isConfirmed && canAsk(given, matter);
    if (acceptingOptions[risk.kind] !== null) return !hasOptionFor(given, risk);
    // The hash in `--plan` covers the settings, but not how many nodes are working.
    return risk.kind === 'interruption' ? !hasConsent(given) : !isConfirmed;
  });
  const isAlwaysAsked = (change.what ?? change.question ?? change.show) !== undefined;
  const hasRiskToConfirm = open.some((risk) => acceptingOptions[risk.kind] === null && !onlyWarns(kind, risk));
  const needsConfirmation = !isConfirmed && (isAlwaysAsked || hasRiskToConfirm);
  // Scripts read the clients that would be refused from the preview, also if they pass --yes.
  const isShown = needsConfirmation || open.some((risk) => risk.kind === 'lockout');
  return { matter: { ...matter, show: isShown ? change.show : undefined }, open, needsConfirmation };
}

function hasOptionFor(given: RiskOptions, { kind }: Risk): boolean {
  const option = acceptingOptions[kind];
  return option !== null && given[option.name] === true;
}

function confirmingOptions(kind: ChangeKind, deleted: readonly string[]): NonNullable<ConsentRequest['by']> {
  // There, `--confirm` only checks the node's name.
  if (kind === 'membersChange') return ['yes'];
  // Omitting a line from the cluster file is enough to delete a node, so `--yes` does not suffice.
  if (kind === 'clusterFileApply') return deleted.length > 0 ? ['confirm'] : ['yes', 'plan'];
  return ['yes', 'confirm', 'plan'];
}

/** Scripts rely on stopping and restarting nodes without `--yes`, and on partitions. Other faults need it. */
function onlyWarns(kind: ChangeKind, risk: Risk): boolean {
  return risk.kind === 'interruption' && (kind === 'partition' || !faultKinds.some((fault) => fault === kind));
}

/** These cost too much for a habitual "yes". */
const needsOptionAtTerminal = ({ kind, subject }: Risk): boolean =>
  kind === 'loss' || kind === 'exposure' || (kind === 'outage' && subject === 'upgrade');

/** One question covers the change and all its open risks. */
function wordQuestion({ what, question }: ConsentRequest, open: readonly Risk[], needsConfirmation: boolean) {
  const texts = open.map(({ text }) => text);
  if (!needsConfirmation) return { what: texts.join(' '), names: [], question: undefined };
  const downgrades = open.filter(({ kind }) => kind === 'downgrade').map(({ text }) => text);
  return {
    what: [texts.filter((text) => !what?.includes(text)), what ?? []].flat().join(' '),
    question: question && [...downgrades, question].join(' '),
  };
}

function refusalOf(open: readonly Risk[], what: string, command: string): UsageError {
  const has = (kind: Risk['kind']) => open.some((risk) => risk.kind === kind);
  const lead = has('downgrade') ? 'Upgrade this console. To downgrade instead' : 'To confirm';
  // Unlike wrong use, `Declined` has exit code 2 for `cluster apply` too.
  if (has('outage')) return new Declined(`${what} Nothing was changed. ${lead}: ${command}`);
  return new UsageError(`${what} ${lead}: ${command}`);
}
