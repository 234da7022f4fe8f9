/** Finds the troubles of one node. It judges live samples and recorded ones by the same rules. */
import { type Alarm, stops } from '../contract/alarms.ts';
import { DISK_HANGS_AFTER_MS } from '../contract/conditions.ts';
import { formatBytes, formatDuration } from '../contract/wording.ts';
import { quoted, type Subject, type Tenses, type Trouble, troubleOf } from './trouble.ts';

/** A node at one moment. */
export interface NodeVitals {
  /** Why it does not answer. null: it does, or it was stopped on request. */
  readonly absence: { readonly condition: 'nodeDown' | 'nodeFrozen' | 'nodeSilent'; readonly text: Tenses } | null;
  readonly alarms: readonly Alarm[];
  /** How long a write to its log has been pending. */
  readonly writePendingMs: number;
  /** It runs, and the cluster has a leader, but one of the two does not hear the other. */
  readonly isCutOff: boolean;
  /** Missing: unknown, as in a flight record. */
  readonly store?: { readonly bytes: number; readonly quotaBytes: number | null } | undefined;
}

const NEARLY_FULL = 0.9;

export function nodeTroubles(node: Subject, vitals: NodeVitals): Trouble[] {
  return [...notWorking(node, vitals), ...alarmed(node, vitals)];
}

function notWorking(node: Subject, { absence, alarms, writePendingMs, isCutOff }: NodeVitals): Trouble[] {
  if (absence !== null) return [troubleOf(absence.condition, node, absence.text)];
  // Writes also wait for a full disk, but then an alarm says so.
  if (writePendingMs >= DISK_HANGS_AFTER_MS && !stops(alarms, 'votes')) {
    const long = `more than ${formatDuration(DISK_HANGS_AFTER_MS)}`;
    const text = [`A write has been pending for ${long}.`, `A write was pending for ${long}.`] as const;
    return [{ ...troubleOf('diskHangs', node, text), hasLastedMs: DISK_HANGS_AFTER_MS }];
  }
  const text = ['It runs, but does not count for the quorum.', 'It ran, but did not count for the quorum.'] as const;
  return isCutOff ? [troubleOf('nodeCutOff', node, text)] : [];
}

function alarmed(node: Subject, { alarms, store }: NodeVitals): Trouble[] {
  if (alarms.length === 0) return nearQuota(node, store);
  const condition = stops(alarms, 'votes') ? 'alarmStopsVotes' : stops(alarms, 'puts') ? 'alarmStopsPuts' : 'alarm';
  return [troubleOf(condition, node, quoted(alarms.map(({ text }) => sentenceOf(text)).join(' ')))];
}

function nearQuota(node: Subject, store: NodeVitals['store']): Trouble[] {
  if (!store?.quotaBytes || store.bytes < NEARLY_FULL * store.quotaBytes) return [];
  const share = `more than ${100 * NEARLY_FULL} % of ${formatBytes(store.quotaBytes)}`;
  const text = [
    `Keys and history take ${share}. Above that, puts are refused.`,
    `Keys and history took ${share}.`,
  ] as const;
  return [troubleOf('quotaNearlyFull', node, text)];
}

function sentenceOf(text: string): string {
  // The name of a node keeps its case.
  return `${text.replace(/^[a-z](?=[a-z]* )/, (first) => first.toUpperCase())}${/[.?]$/.test(text) ? '' : '.'}`;
}
