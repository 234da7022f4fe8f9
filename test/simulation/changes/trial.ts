/** Previews and runs one row of the table on a new simulated cluster, as a script with `--yes` would. */
import { setTimeout as sleep } from 'node:timers/promises';
import { ORPCError } from '@orpc/server';
import { type ChangeRequest, runChange } from '../../../electron/contract/change-kinds.ts';
import { type Failure, failureSchema } from '../../../electron/contract/model/model.ts';
import type { AnyChangeStepContext, ChangeStep } from '../../../electron/engine/changes/runner/change.ts';
import { runChangeSteps } from '../../../electron/engine/changes/runner/run-steps.ts';
import { installStandIns } from '../fleet/stand-ins.ts';
import type { Desk } from '../fleet/stories/desk.ts';
import { play, type Stage } from '../fleet/stories/stage.ts';
import { swap } from '../fleet/virtual/swap.ts';
import { CLUSTER } from '../fleet/world.ts';
import { type Harm, harmsOf } from './harms.ts';
import type { Row } from './table.ts';

await installStandIns();

export type Cluster = 'three voters' | 'two voters' | 'a stopped voter' | 'a host that is down';

export interface Trial {
  harms: readonly Harm[];
  /** Why the change was refused or has failed. null: it has succeeded. */
  failure: Pick<Failure, 'kind' | 'message'> | null;
  previewed: readonly string[];
  /** The preview lines of the steps that the runner has begun. */
  readonly ran: string[];
  /** Titles of the steps that may stop a voter or touch data, and have no preview line. */
  readonly silent: string[];
}

/** These only stand for the steps of another change, which must then run. */
const NESTING = new Set(['Replace the certificates', 'Let the clusters follow']);
/** A deletion also needs `--confirm`, which only repeats its subject. */
const ACCEPTED_BY_YES = new Set(['interruption', 'consequence', 'deletion']);
const SETTLED_MS = 3000;

export async function tryChange(row: Row, cluster: Cluster): Promise<Trial> {
  const trial: Trial = { harms: [], failure: null, previewed: [], ran: [], silent: [] };
  await play(async (ann, stage) => {
    const files = await stage.clientFiles(ann);
    await arrange(ann, stage, { row, cluster });
    const request = await row.request(ann, stage);
    const change = async () => {
      const stopRecording = recordSteps(trial);
      trial.failure = await previewAndRun(ann, request, { row, trial }).catch(failureOf).finally(stopRecording);
    };
    trial.harms = await harmsOf(change, { stage, files, maxGapMs: row.maxGapMs });
  });
  return trial;
}

async function arrange(ann: Desk, stage: Stage, { row, cluster }: { row: Row; cluster: Cluster }): Promise<void> {
  const { clusterId } = ann;
  if (cluster === 'two voters')
    await ann.done(ann.changeMembers({ kind: 'remove', clusterId, nodeId: (await ann.nodeOn(3)).nodeId }, 'node-3'));
  await row.prepare?.(ann, stage);
  await sleep(SETTLED_MS);
  const { nodeId: target, condition } = await ann.nodeOn(1);
  if (condition !== 'leader') await ann.done(ann.run({ kind: 'failover', clusterId, target }));
  // As at a crash, so that no console has agreed to it.
  if (cluster === 'a stopped voter') stage.host(3).services.powerOff();
  if (cluster === 'a host that is down') {
    stage.powerOff(3);
    await ann.view(({ nodes }) => nodes[2]?.condition !== 'follower');
  }
  await sleep(SETTLED_MS);
}

/** The run is asked for even after a preview with refusals or with other risks, because the runner must refuse it. */
async function previewAndRun(ann: Desk, request: ChangeRequest, { row, trial }: { row: Row; trial: Trial }) {
  const preview = await ann.preview(row.previews?.(ann) ?? request);
  trial.previewed = preview.runs;
  const risks = (preview.risks ?? []).filter(({ kind }) => ACCEPTED_BY_YES.has(kind) || kind === row.accepts);
  const asked = 'consents' in preview ? { ...request, consents: preview.consents } : request;
  const result = await runChange(ann.calls, asked, { accepted: { risks, consent: preview.consent } });
  if (!('operationId' in result || 'operationIds' in result)) return null;
  const [operationId] = 'operationIds' in result ? result.operationIds : [result.operationId];
  if (operationId === undefined) return { kind: 'refused', message: 'no operation has begun' } as const;
  return (await ann.ended(Promise.resolve({ operationId }))).failure;
}

function failureOf(error: unknown): Failure {
  if (error instanceof ORPCError && error.code === 'FAILED') return failureSchema.parse(error.data);
  throw error;
}

/** Returns a function that ends the recording. */
function recordSteps({ ran, silent }: Trial): () => void {
  return swap(runChangeSteps, (real) => (work, { name, plan }, onDone) => {
    const run = (step: ChangeStep<AnyChangeStepContext>) => {
      const lines = NESTING.has(step.title) ? [] : [step.says ?? []].flat();
      ran.push(...lines.map((line) => (name === 'followHost' ? `${CLUSTER}: ${line}` : line)));
      const isRisky = step.effect === 'stopsVoter' || step.effect === 'touchesData';
      if (isRisky && step.says === undefined) silent.push(step.title);
      return step.run(work);
    };
    const steps = plan.steps.map((step) => ({ ...step, run: () => run(step) }));
    return real(work, { name, plan: { ...plan, steps } }, onDone);
  });
}
