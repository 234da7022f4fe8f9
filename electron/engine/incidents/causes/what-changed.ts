/** Lists what people have changed, and marks what came shortly before the problem. No rule draws a conclusion from it. */
import { clientName, isConsoleClient } from '../../../../cluster-node/shared/contract/clients/client-calls.ts';
import type { DatedChange, IncidentReport, ListedChange, WhatChanged } from '../../../contract/incidents/causes.ts';
import { HOUR_MS, type Period } from '../../../contract/basics/period.ts';
import { compareChanges, describeChange } from '../../../shared/post-mortem.ts';
import type { NamedCause } from './cause.ts';
import { type IndexedIncidentFacts, SAMPLE_SKEW_MS } from './facts.ts';
import { durationText } from './words.ts';

export const CHANGES_LOOKBACK_MS = HOUR_MS;
const SHORTLY_BEFORE_MS = 300_000;
const SAME_CHANGE_MS = 3000;
const MAX_PROMINENT = { before: 4, during: 2 };
/** Only the newest of the unmarked changes before the period are listed. */
const MAX_OLDER_OF_KIND = 3;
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
  const all = merged(found).sort(compareChanges);
  const prominent = [
    ...all.filter(isMarked).slice(0, MAX_PROMINENT.before),
    ...all.filter((one) => isDuring(one, problem.period)).slice(0, MAX_PROMINENT.during),
  ];
  const rest = all.filter((one) => !prominent.includes(one));
  const older = rest.filter((one) => !isMarked(one) && one.atUnixMs < facts.fromUnixMs);
  const omitted = new Set(
    [...Map.groupBy(older, ({ kind }) => kind).values()].flatMap((same) => same.slice(MAX_OLDER_OF_KIND)),
  );
  const changes = [
    ...prominent.sort((a, b) => a.atUnixMs - b.atUnixMs).map((one) => ({ ...one, isProminent: true })),
    ...rest.filter((one) => !omitted.has(one)),
  ].slice(0, MAX_LISTED);
  const more = all.length - changes.length;
  const unread = Map.groupBy(facts.changes.unread, ({ text }) => text);
  return {
    changes,
    unread: [
      ...Array.from(unread, ([text, all]) => `${[...new Set(all.map(({ host }) => host))].join(', ')}: ${text}`),
      ...(more > 0
        ? [`Further changes that are not listed: ${more}. To see them, explain the period in which they happened.`]
        : []),
    ],
  };
}

function clauseOf({ text, prefix, author, operation }: DatedChange): string {
  if (operation) return `${operation.who} ran "${text}"${operation.hasFailed ? ', which failed' : ''}`;
  if (author === undefined) return text;
  return `${author.address === '' ? 'a console' : clientName(author)} ${text}${prefix ? ` for keys under "${prefix}"` : ''} through etcd's API`;
}

/** `found`: oldest first. Equal changes within a few seconds become one, which has the time of the first. */
function merged(found: readonly (DatedChange & Pick<ListedChange, 'leadMs'>)[]): ListedChange[] {
  const alike = Map.groupBy(found, ({ text, leadMs }) => `${leadMs === undefined} ${text}`);
  return [...alike.values()].flatMap((same) => {
    const listed: ListedChange[] = [];
    for (let first = same[0]; first !== undefined; first = same[0]) {
      const { atUnixMs, kind, text, withinMs, leadMs } = first;
      const next = same.findIndex((one) => one.atUnixMs - atUnixMs > SAME_CHANGE_MS);
      const group = same.splice(0, next < 0 ? same.length : next);
      const hosts = [...new Set(group.flatMap(({ host }) => host ?? []))].sort();
      const repeats =
        group.length > Math.max(1, hosts.length) ? { count: group.length, firstUnixMs: atUnixMs } : undefined;
      listed.push({ atUnixMs, kind, hosts, text, withinMs, leadMs, repeats });
    }
    return listed;
  });
}

const isMarked = ({ leadMs }: ListedChange) => leadMs !== undefined;

/** The change that ended a problem is among these. */
const isDuring = (one: ListedChange, period: Period | null) =>
  period !== null &&
  !isMarked(one) &&
  one.kind !== 'login' &&
  one.atUnixMs >= period.fromUnixMs &&
  one.atUnixMs <= period.toUnixMs + SAMPLE_SKEW_MS;

/** The function says how long before the problem a change came. undefined: not shortly before, or it touches nothing affected. */
function createLeadFinder(facts: IndexedIncidentFacts, { period, reasons, clients }: Problem) {
  const hosts = new Set(reasons.flatMap(({ nodes }) => nodes.map(({ hostName }) => hostName)));
  const names = affectedNames(facts, clients);
  const touches = ({ kind, host, clients: concerned }: DatedChange) => {
    if (concerned) return names.size === 0 ? hosts.size === 0 : concerned.some((name) => names.has(name));
    // A rule or a route on either end cuts a link.
    return host === null || kind === 'firewall' || kind === 'route' || hosts.size === 0 || hosts.has(host);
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

/** The closest change before the problem, the last during it, and then the other prominent ones. */
export function changesOnTimeline(whatChanged: WhatChanged | undefined): IncidentReport['timeline'] {
  const prominent = (whatChanged?.changes ?? []).filter(({ isProminent }) => isProminent).sort(compareChanges);
  const main = [prominent.find(isMarked) ?? [], prominent.find((one) => !isMarked(one)) ?? []].flat();
  return [...new Set([...main, ...prominent])].slice(0, MAX_TIMELINE_LINES).map((one) => {
    const doubt = one.withinMs ? ` (within the next ${durationText(Math.ceil(one.withinMs / 1000) * 1000)})` : '';
    return { atUnixMs: one.atUnixMs, kind: 'event', isChange: true, text: `${describeChange(one)}${doubt}.` };
  });
}
