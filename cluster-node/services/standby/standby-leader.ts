/** Everything that a standby's node does for as long as it leads. What must outlast its leadership is in the log. */
import { isDeepStrictEqual } from 'node:util';
import type { StandbyState } from '../../kv/admin/standby-state.ts';
import { isStandbyStage, type StandbyStop } from '../../shared/contract/clients/standby.ts';
import type { PromotionOrder, PromotionResult } from '../../shared/contract/services/standby.ts';
import { compareKeys } from './compare.ts';
import { followRevisions } from './follow.ts';
import { LagMeter } from './lag-meter.ts';
import { mirrorAccess, mirrorCompaction } from './mirror.ts';
import {
  abandonPromotion,
  checkNotReplaced,
  OutdatedServiceError,
  type Promotion,
  promoteStandby,
  RequestLimitError,
  RivalStandbyError,
} from './promotion.ts';
import { RequestMeter } from './request-meter.ts';
import { type StandbyDeps, StandbyStopError } from './source.ts';
import { SourceGuard } from './source-guard.ts';
import { StandbyEditor } from './state-editor.ts';

const PAUSES_MS = { follow: 200, probe: 250, mirror: 3000, compare: 1000, guard: 500 };
type Task = keyof typeof PAUSES_MS;

/** The time between two comparisons of up to 100 MB. It grows in proportion beyond that size. */
const COMPARE_EVERY_MS = 600_000;
/** A source that was away may have been restored from a backup, so the next comparison comes this much sooner. */
const SOONER_AFTER_ABSENCE = 10;

export class StandbyLeader {
  readonly guard: SourceGuard;
  readonly #deps: StandbyDeps;
  readonly #lag: LagMeter;
  readonly #onError: (task: Task, error: Error) => void;
  readonly #failures = new Map<Task, string>();
  /** Findings that the log does not have yet. */
  #stop: StandbyStop | null = null;
  #verifiedAtUnixMs: number | null = null;
  #usersAreDue = false;
  /** A seed lacks the source's token signers, revocations and limits, so a standby is not verified before it has them. */
  #hasMirrored = false;
  /** Counts the watches that have ended. A new leader does not know what happened before it. */
  #breaks = 1;
  #breaksWhenVerified = 0;
  /** The tasks that edit the state take turns. */
  #editing: Promise<unknown> = Promise.resolve();

  /** `onError` gets each failure that differs from the task's last one. */
  constructor(deps: StandbyDeps, onError: (task: Task, error: Error) => void) {
    this.#deps = deps;
    this.#onError = onError;
    this.#lag = new LagMeter(deps);
    this.guard = new SourceGuard(deps);
    const follows = () => isStandbyStage(this.#state?.stage) && (this.#stop ?? this.#state?.stop) === null;
    void this.#repeat('follow', follows, () => followRevisions(deps).finally(() => this.#breaks++));
    void this.#repeat('probe', follows, () => this.#probe());
    void this.#repeat(
      'compare',
      () => follows() && this.#hasMirrored && this.#isComparisonDue(),
      () => this.#compare(),
    );
    void this.#repeat(
      'mirror',
      () => isStandbyStage(this.#state?.stage),
      () => this.#edit((editor) => this.#mirror(editor)),
    );
    void this.#repeat(
      'guard',
      () => this.#state?.stage === 'promoted',
      () => this.#edit((editor) => this.guard.keepFrozen(editor)),
    );
  }

  /** What this leader knows beyond the log. */
  get findings(): Pick<StandbyState, 'sourceId' | 'stop' | 'syncedAtUnixMs' | 'verifiedAtUnixMs'> {
    const logged = this.#state;
    return {
      sourceId: this.#deps.source.id,
      stop: logged?.stop ?? this.#stop,
      syncedAtUnixMs: this.#lag.syncedAtUnixMs ?? logged?.syncedAtUnixMs ?? null,
      verifiedAtUnixMs: this.#verifiedAtUnixMs ?? logged?.verifiedAtUnixMs ?? null,
    };
  }

  /** null: the last attempt of every task has succeeded. */
  get failure(): string | null {
    const of = (task: Task) => this.#failures.get(task);
    return (isStandbyStage(this.#state?.stage) ? (of('probe') ?? of('mirror') ?? of('follow')) : of('guard')) ?? null;
  }

  get pace(): LagMeter['pace'] {
    return this.#lag.pace;
  }

  /** Never rejects. `requests`: a meter that has done most of its work already. */
  async promote(
    order: PromotionOrder,
    requests = new RequestMeter(),
    compareService: Promotion['compareService'] = async () => [],
  ): Promise<PromotionResult> {
    const deps = this.#deps;
    const outcome = await this.#edit(async (editor) => {
      if (!isStandbyStage(editor.state.stage)) return null;
      await editor.change({ set: this.findings });
      return promoteStandby(
        {
          ...deps,
          editor,
          requests,
          compareService,
          lag: this.#lag,
          isVerified: () => this.#isVerified,
          verify: () => this.#compare(),
        },
        order,
      );
    }).catch((error: Error) => error);
    if (outcome instanceof StandbyStopError) this.#stop ??= outcome.stop;
    if (!(outcome instanceof Error)) return this.#promoted(outcome);
    // The entry that opens the standby may have been applied although its proposal has failed.
    return this.#edit(async (editor): Promise<PromotionResult> => {
      if (!isStandbyStage(editor.state.stage)) return this.#promoted(null);
      const wasBegun = editor.state.stage === 'promoting';
      if (wasBegun) await editor.change({ set: { stage: 'following' } });
      const thawing = wasBegun ? abandonPromotion(deps, editor) : Promise.resolve();
      const mayBeFrozen = await thawing.then(
        () => false,
        () => true,
      );
      const [hasRival, exceedsLimits] = [outcome instanceof RivalStandbyError, outcome instanceof RequestLimitError];
      const isOutdated = outcome instanceof OutdatedServiceError;
      return { state: 'failed', reason: outcome.message, hasRival, exceedsLimits, isOutdated, mayBeFrozen };
    }).catch(() => ({ state: 'running' }));
  }

  #promoted(frozenMs: number | null): PromotionResult {
    return { state: 'promoted', isComplete: !this.#state?.isLossy, frozenMs };
  }

  get #isVerified(): boolean {
    return this.#breaksWhenVerified === this.#breaks;
  }

  get #state(): StandbyState | null {
    return this.#deps.node.machine.admin.standby;
  }

  async #repeat(task: Task, isDue: () => boolean, run: () => Promise<unknown>): Promise<void> {
    const { clock, signal } = this.#deps;
    for (; !signal.aborted; await clock.sleep(PAUSES_MS[task])) {
      if (!isDue()) continue;
      try {
        await run();
        this.#failures.delete(task);
      } catch (caught) {
        const error = caught as Error;
        if (signal.aborted) return;
        if (error instanceof StandbyStopError && isStandbyStage(this.#state?.stage)) this.#stop ??= error.stop;
        if (this.#failures.get(task) !== error.message) this.#onError(task, error);
        this.#failures.set(task, error.message);
      }
    }
  }

  #edit<Result>(run: (editor: StandbyEditor) => Promise<Result>): Promise<Result> {
    const { node, signal } = this.#deps;
    const result = this.#editing.then(async () => {
      signal.throwIfAborted();
      return run(await StandbyEditor.open(node));
    });
    this.#editing = result.catch(() => undefined);
    return result;
  }

  async #probe(): Promise<void> {
    const revision = await this.#lag.probe();
    // The watch runs until it fails, so only its progress shows that it works again.
    if (revision <= this.#deps.node.machine.revision) this.#failures.delete('follow');
  }

  async #mirror(editor: StandbyEditor): Promise<void> {
    if (!isStandbyStage(editor.state.stage)) return;
    const { findings } = this;
    if (!isDeepStrictEqual({ ...editor.state, ...findings }, editor.state)) await editor.change({ set: findings });
    await abandonPromotion(this.#deps, editor);
    if (findings.stop !== null) return;
    await checkNotReplaced(this.#deps);
    await mirrorAccess(this.#deps, editor, { isThorough: this.#usersAreDue });
    this.#usersAreDue = false;
    this.#hasMirrored = true;
    await mirrorCompaction(this.#deps, editor);
  }

  #isComparisonDue(): boolean {
    const { node, clock } = this.#deps;
    const everyMs = COMPARE_EVERY_MS * Math.max(1, node.machine.storedBytes / 1e8);
    const sinceMs = clock.nowUnixMs() - (this.findings.verifiedAtUnixMs ?? 0);
    return (
      this.#lag.syncedAtUnixMs !== null && Math.abs(sinceMs) * (this.#isVerified ? 1 : SOONER_AFTER_ABSENCE) >= everyMs
    );
  }

  async #compare(): Promise<void> {
    const [beganAtUnixMs, breaks] = [this.#deps.clock.nowUnixMs(), this.#breaks];
    if (!(await compareKeys(this.#deps))) return;
    this.#usersAreDue = this.findings.verifiedAtUnixMs !== null;
    [this.#verifiedAtUnixMs, this.#breaksWhenVerified] = [beganAtUnixMs, Math.max(breaks, this.#breaksWhenVerified)];
  }
}
