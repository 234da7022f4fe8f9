/** Lists what people have changed, and marks what came shortly before the problem. No rule draws a conclusion from it. */
import { clientName, isConsoleClient } from '../../../../cluster-node/shared/contract/clients/client-calls.ts';
import type { DatedChange, IncidentReport, ListedChange, WhatChanged } from '../../../contract/incidents/causes.ts';
import { HOUR_MS, type Period } from '../../../contract/basics/period.ts';
import { describeChange } from '../../../shared/post-mortem.ts';
import type { NamedCause } from './cause.ts';
import { type IndexedIncidentFacts, SAMPLE_SKEW_MS } from './facts.ts';
import { durationText } from './words.ts';

export const CHANGES_LOOKBACK_MS = HOUR_MS;
const SHORTLY_BEFORE_MS = 300_000;
/** A command says less than its result does, so it is ranked as if it were this much older. */
const COMMAND_HANDICAP_MS = 10_000;
const MAX_LISTED = 100;
const MAX_TIMELINE_LINES = 3;

interface Problem {
  /** When it was seen. null: nothing is known to have happened. */
  readonly period: Period | null;
  readonly reasons: readonly NamedCause[];
  /** The affected clients, as `clientName` writes them. */
  readonly clients: readonly string[];
}

/** undefined: the facts have no changes, because nobody looked for them. */
export function whatChangedIn(facts: IndexedIncidentFacts, problem: Problem): WhatChanged | undefined {
  if (facts.changes === undefined) return undefined;
  const leadOf = createLeadFinder(facts, problem);
  const found = facts.changes.found
    .filter(({ atUnixMs }) => atUnixMs >= facts.fromUnixMs - CHANGES_LOOKBACK_MS && atUnixMs <= facts.toUnixMs)
    .map((change) => ({ ...change, text: clauseOf(change), leadMs: leadOf(change) }))
    .sort((a, b) => a.atUnixMs - b.atUnixMs);
  const repeats = Map.groupBy(found, ({ text, leadMs }) => `${leadMs === undefined} ${text}`);
  const listed = [...repeats.values()].flatMap(collapsed).sort(byRelevance);
  const unread = Map.groupBy(facts.changes.unread, ({ text }) => text);
  return {
    changes: listed.slice(0, MAX_LISTED),
    unread: [
      ...Array.from(unread, ([text, all]) => `${[...new Set(all.map(({ host }) => host))].join(', ')}: ${text}`),
      ...(listed.length > MAX_LISTED ? [`Further changes that are not listed: ${listed.length - MAX_LISTED}.`] : []),
    ],
  };
}

function clauseOf({ text, author, operation }: DatedChange): string {
  if (operation) return `${operation.who} ran "${text}"${operation.hasFailed ? ', which failed' : ''}`;
  if (author === undefined) return text;
  return `${author.address === '' ? 'a console' : clientName(author)} ${text} through etcd's API`;
}

/** `same`: oldest first. The last one stands for all. */
function collapsed(same: readonly (DatedChange & Pick<ListedChange, 'leadMs'>)[]): ListedChange[] {
  const [first, last] = [same[0], same.at(-1)];
  if (first === undefined || last === undefined) return [];
  const { atUnixMs, kind, text, withinMs, leadMs } = last;
  const hosts = [...new Set(same.flatMap(({ host }) => host ?? []))].sort();
  const repeats = same.length > 1 ? { count: same.length, firstUnixMs: first.atUnixMs } : undefined;
  return [{ atUnixMs, kind, hosts, text, withinMs, leadMs, repeats }];
}

const rankedTimeOf = ({ kind, atUnixMs }: ListedChange) => atUnixMs - (kind === 'sudo' ? COMMAND_HANDICAP_MS : 0);

/** The marked changes first. In each group, the newest first and logins last. */
const byRelevance = (a: ListedChange, b: ListedChange) =>
  Number(a.leadMs === undefined) - Number(b.leadMs === undefined) ||
  Number(a.kind === 'login') - Number(b.kind === 'login') ||
  rankedTimeOf(b) - rankedTimeOf(a);

/** The function says how long before the problem a change came. undefined: not shortly before, or it touches nothing affected. */
function createLeadFinder(facts: IndexedIncidentFacts, { period, reasons, clients }: Problem) {
  const hosts = new Set(reasons.flatMap(({ nodes }) => nodes.map(({ hostName }) => hostName)));
  const names = affectedNames(facts, clients);
  const touches = ({ kind, host, clients: concerned }: DatedChange) => {
    if (concerned) return names.size === 0 ? hosts.size === 0 : concerned.some((name) => names.has(name));
    // A rule on either end cuts a link.
    return host === null || kind === 'firewall' || hosts.size === 0 || hosts.has(host);
  };
  const earliestUnixMs = Math.min(period?.fromUnixMs ?? Infinity, reasons[0]?.fromUnixMs ?? Infinity);
  return (change: DatedChange): number | undefined => {
    if (period === null || !touches(change)) return undefined;
    const leadMs = Math.round(period.fromUnixMs - change.atUnixMs);
    const isClose = leadMs >= -SAMPLE_SKEW_MS && change.atUnixMs >= earliestUnixMs - SHORTLY_BEFORE_MS;
    return isClose ? Math.max(0, leadMs) : undefined;
  };
}

/** A client whose user was deleted fails without a name, so this includes the names that its address had before. */
function affectedNames({ nodes }: IndexedIncidentFacts, affected: readonly string[]): Set<string> {
  const seen = nodes.flatMap(({ traffic }) => traffic.flatMap(({ clients }) => clients));
  const failing = seen.filter((client) => affected.includes(clientName(client)));
  const nameless = new Set(failing.flatMap(({ user, address }) => (user === null ? address : [])));
  const former = seen.filter((client) => nameless.has(client.address) && !isConsoleClient(client));
  return new Set([...failing, ...former].flatMap(({ user, certificate }) => [user ?? [], certificate ?? []].flat()));
}

/** The marked changes, and then those during the problem. */
export function changesOnTimeline(whatChanged: WhatChanged | undefined, period: Period): IncidentReport['timeline'] {
  return (whatChanged?.changes ?? [])
    .filter((one) => one.leadMs !== undefined || (one.atUnixMs >= period.fromUnixMs && one.kind !== 'login'))
    .slice(0, MAX_TIMELINE_LINES)
    .map((one) => {
      const doubt = one.withinMs ? ` (within the next ${durationText(Math.ceil(one.withinMs / 1000) * 1000)})` : '';
      return { atUnixMs: one.atUnixMs, kind: 'event', isChange: true, text: `${describeChange(one)}${doubt}.` };
    });
}
