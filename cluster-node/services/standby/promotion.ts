/**
 * Promotes a standby: freeze the source, drain, copy leases and users, and open.
 *
 * The log decides whether an attempt opens the standby or is given up, and only an attempt that was given up is thawed.
 * So the two sides never both accept writes, whichever leader fails at whichever step.
 */
import { formatServiceParts, type ServicePart } from '../../shared/contract/clients/service-summary.ts';
import { AFTER_PROMOTION, freezeMemberId, parseFreezeAlarm } from '../../shared/contract/clients/standby.ts';
import type { PromotionOrder } from '../../shared/contract/services/standby.ts';
import type { LagMeter } from './lag-meter.ts';
import { mirrorAccess } from './mirror.ts';
import type { RequestMeter } from './request-meter.ts';
import { type StandbyDeps, StandbyStopError } from './source.ts';
import type { StandbyEditor } from './state-editor.ts';

/** A standby that needs longer than this to reach a revision is too far behind to freeze its source. */
const CATCH_UP_MS = 3000;
const MAX_FROZEN_MS = 10_000;
const POLL_MS = 5;

export class RivalStandbyError extends Error {
  override readonly name = 'RivalStandbyError';
  override readonly message = 'another standby has frozen the source';
}

export class RequestLimitError extends Error {
  override readonly name = 'RequestLimitError';
  override readonly message = 'the source has accepted a request that the standby would refuse';
}

export class OutdatedServiceError extends Error {
  override readonly name = 'OutdatedServiceError';
}

export interface Promotion extends StandbyDeps {
  readonly editor: StandbyEditor;
  readonly lag: LagMeter;
  readonly requests: RequestMeter;
  /** Whether the keys were found equal, and the watch has not broken since. A source that was away may have been restored. */
  readonly isVerified: () => boolean;
  readonly verify: () => Promise<void>;
  /** Asks the source anew. Returns the parts of its service that this node lacks, as far as it knows. Never rejects. */
  readonly compareService: () => Promise<readonly ServicePart[]>;
}

/** Returns how long the source was frozen before the standby opened. After an error, call `abandonPromotion`. */
export async function promoteStandby(promotion: Promotion, order: PromotionOrder): Promise<number> {
  const { bumpIfLossy, limits, mustBeUpToDate } = order;
  const { source, node, clock, editor } = promotion;
  const succeeds = (step: Promise<void>) =>
    step.then(
      () => true,
      (error: Error) => (bumpIfLossy === null || error instanceof RivalStandbyError ? Promise.reject(error) : false),
    );
  // The console has seen a comparison that is some seconds old. Both run together, so a silent source costs one timeout.
  const comparing = mustBeUpToDate ? promotion.compareService() : [];
  const isPrepared = await succeeds(prepare(promotion));
  const lacked = await comparing;
  if (lacked.length > 0)
    throw new OutdatedServiceError(`it lacks changes to its source's ${formatServiceParts(lacked)}`);
  await checkLimits(promotion, limits);
  const attempt = editor.state.attempt + 1;
  await editor.change({ set: { stage: 'promoting', attempt } });
  const frozenAtMs = clock.nowMs();
  const freeze = freezeMemberId({ standby: node.freezeId, attempt });
  // Even a promotion that may lose writes first tries to get them all.
  const isLossy =
    !(await succeeds(source.setCorruptAlarm(freeze, true).then(() => checkFreeze(promotion, freeze)))) ||
    editor.state.stop !== null ||
    !(await succeeds(Promise.race([drain(promotion, { freeze, isThorough: !isPrepared }), timeOut(promotion)])));
  await checkLimits(promotion, limits);
  promotion.signal.throwIfAborted();
  await editor.change({
    set: { stage: 'promoted', isLossy, isSourceFrozen: !isLossy },
    revisionBump: isLossy ? (bumpIfLossy ?? undefined) : undefined,
  });
  return clock.nowMs() - frozenAtMs;
}

async function checkLimits({ requests, node, clock }: Promotion, limits: PromotionOrder['limits']): Promise<void> {
  if (limits === undefined) return;
  const { requestBytes, txnOps } = await requests.measure(() => node.machine, clock);
  if (requestBytes > limits.requestBytes || txnOps > limits.txnOps) throw new RequestLimitError();
}

/** Does the slow work while the source still serves. */
async function prepare(promotion: Promotion): Promise<void> {
  const { stop } = promotion.editor.state;
  if (stop !== null) throw new StandbyStopError(stop, 'the standby has stopped following');
  await catchUp(promotion);
  if (!promotion.isVerified()) await promotion.verify();
  await mirrorAccess(promotion, promotion.editor, { isThorough: true });
  await catchUp(promotion);
}

async function drain(
  promotion: Promotion,
  { freeze, isThorough }: { freeze: bigint; isThorough: boolean },
): Promise<void> {
  const revision = await catchUp(promotion);
  await mirrorAccess(promotion, promotion.editor, { isThorough });
  if ((await promotion.lag.probe()) !== revision) throw new Error('the source has changed although it was frozen');
  if (!promotion.isVerified()) throw new Error('the keys were not compared since the source was last away');
  await checkFreeze(promotion, freeze);
}

/** Returns the source's revision, once the standby has it. */
async function catchUp({ node, clock, lag }: Promotion): Promise<number> {
  const revision = await lag.probe();
  for (const endMs = clock.nowMs() + CATCH_UP_MS; node.machine.revision < revision; await clock.sleep(POLL_MS))
    if (clock.nowMs() > endMs) throw new Error(`the standby is ${revision - node.machine.revision} revisions behind`);
  return revision;
}

/** If two standbys freeze the source together, at least one of them sees the other's alarm. */
async function checkFreeze({ source, node }: Promotion, freeze: bigint): Promise<void> {
  const alarms = await source.corruptAlarms();
  if (alarms.some((id) => (parseFreezeAlarm(id)?.standby ?? node.freezeId) !== node.freezeId))
    throw new RivalStandbyError();
  if (!alarms.includes(freeze)) throw new Error('somebody has disarmed the alarm that freezes the source');
}

/** Throws StandbyStopError if another standby has been promoted. */
export async function checkNotReplaced({ source, node }: StandbyDeps): Promise<void> {
  const freezes = (await source.corruptAlarms()).map(parseFreezeAlarm);
  if (freezes.some((one) => one?.attempt === AFTER_PROMOTION && one.standby !== node.freezeId))
    throw new StandbyStopError('replaced', 'another standby has replaced the source');
}

async function timeOut({ clock }: Promotion): Promise<never> {
  await clock.sleep(MAX_FROZEN_MS);
  throw new Error(`the standby was not ready ${MAX_FROZEN_MS / 1000} s after the freeze`);
}

/** Gives up an attempt that has not opened the standby, and thaws the source. Also ends a freeze that arrived late. */
export async function abandonPromotion({ source, node }: StandbyDeps, editor: StandbyEditor): Promise<void> {
  if (editor.state.stage === 'promoting') await editor.change({ set: { stage: 'following' } });
  const { attempt, stop } = editor.state;
  // A recovery may have lost the entry that opened the standby.
  if (attempt === 0 || stop === 'recovered') return;
  for (const id of await source.corruptAlarms()) {
    const alarm = parseFreezeAlarm(id);
    if (alarm?.standby === node.freezeId && alarm.attempt > 0 && alarm.attempt <= attempt)
      await source.setCorruptAlarm(id, false);
  }
}
