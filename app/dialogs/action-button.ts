import { formatDuration } from '../../cluster-node/shared/contract/common/wording.ts';
import type { Action, ActionConsequence } from '../../electron/contract/changes/actions.ts';

export interface ConfirmButtonSpec {
  /** Label: verb and object. */
  readonly run: string;
  /** Red (`dangerSolid`) only for actions that stop writes or delete data. */
  readonly variant: 'primary' | 'dangerSolid' | 'faultSolid';
}

const variants = { plain: 'primary', fault: 'faultSolid', danger: 'dangerSolid' } as const;

/** The label says if writes will stop, so that nobody stops all writes with a button that only says "Stop node-2". */
export function confirmButtonOf(consequence: ActionConsequence, kind: Action['kind']): ConfirmButtonSpec {
  const { run, tone } = consequence.words;
  const loss = writeLossOf(consequence);
  // A button that deletes data need not mention writes.
  if (loss === null || tone === 'danger') return { run, variant: variants[tone] };
  const verb = kind === 'nodeStop' ? '' : 'stop ';
  return { run: `${run} and ${loss.isCertain ? '' : 'possibly '}${verb}${loss.what}`, variant: 'dangerSolid' };
}

interface WriteLoss {
  /** "all writes", or "writes for 1.8 s" if they resume by themselves. */
  readonly what: string;
  /** false: it depends on nodes that do not answer. */
  readonly isCertain: boolean;
}

/** Which writes an action would stop. null: none, or they have stopped already. `cluster`: its name, to include it. */
export function writeLossOf(consequence: ActionConsequence, cluster?: string): WriteLoss | null {
  const { before, after, isClosed, expectedUnavailabilityMs: ms } = consequence;
  if (isClosed || before.writable === false || after.writable === true) return null;
  const writes = cluster === undefined ? 'writes' : `writes to ${cluster}`;
  return {
    what: ms === null ? `all ${writes}` : `${writes} for ${formatDuration(ms)}`,
    isCertain: after.writable === false,
  };
}
