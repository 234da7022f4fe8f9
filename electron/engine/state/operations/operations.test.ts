import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pino } from 'pino';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { Operation } from '../../../contract/model/model.ts';
import { FailureError } from '../failures/failure.ts';
import { FleetStore } from '../store/store.ts';
import { OperationManager } from './operations.ts';

const whole = { hostId: null, host: null };

describe('the manager of long-running administrative operations', () => {
  let dir: string;
  let store: FleetStore;
  let now = 1000;
  const open = () => {
    store = new FleetStore({ path: join(dir, 'fleet.db'), clock: () => now });
    return new OperationManager({ store, log: pino({ level: 'silent' }), clock: () => now });
  };
  beforeEach(() => {
    dir = mkdtempSync(join(tmpdir(), 'synod-operations-'));
    now = 1000;
  });
  afterEach(() => {
    store.close();
    rmSync(dir, { recursive: true });
  });

  it("tracks an operation's steps until it succeeds, and notifies subscribers", async () => {
    const operations = open();
    const { promise: gate, resolve: go } = Promise.withResolvers<void>();
    const begun = operations.begin({ kind: 'nodeStart', title: 'Start node-1' }, async (run) => {
      run.announce([{ ...whole, step: 'Start' }]);
      await gate;
      await run.step({ ...whole, step: 'Start' }, async () => ({ state: 'unchanged', detail: 'It runs already.' }));
      return 'node-1 runs.';
    });
    const seen: Operation[] = [];
    for await (const operation of operations.watch(begun.operationId)) {
      seen.push(operation);
      go();
    }
    expect(seen[0]?.steps).toMatchObject([{ step: 'Start', state: 'pending' }]);
    expect(seen.at(-1)).toMatchObject({ state: 'succeeded', outcome: 'node-1 runs.', steps: [{ state: 'unchanged' }] });
    expect(store.getOperation(begun.operationId)).toEqual(seen.at(-1));
  });

  it('records a failed step with its host and exit code, and skips the remaining steps', async () => {
    const operations = open();
    const begun = operations.begin({ kind: 'clusterCreate', title: 'Create' }, async (run) => {
      run.announce([{ ...whole, step: 'Later' }]);
      await run.step({ hostId: 'h-aaaaaaaa', host: 'alpha', step: 'Upload' }, async () => {
        throw new FailureError({
          kind: 'noSpace',
          message: 'The disk is full.',
          nextStep: 'Free 200 MB.',
          exitCode: 1,
        });
      });
      return 'never';
    });
    const ended = await operations.settled(begun.operationId);
    expect(ended.state).toBe('failed');
    expect(ended.failure).toMatchObject({ kind: 'noSpace', host: 'alpha', step: 'Upload', exitCode: 1 });
    expect(ended.steps.map((step) => step.state)).toEqual(['skipped', 'failed']);
  });

  it('marks the outcome as unknown for operations that were running when the management process was killed', async () => {
    const operations = open();
    const begun = operations.begin({ kind: 'clusterCreate', title: 'Create' }, (run) =>
      run.step({ ...whole, step: 'Wait' }, () => new Promise<never>(() => undefined)).then(() => ''),
    );
    store.close();
    const next = open();
    expect(next.get(begun.operationId)).toMatchObject({ state: 'unknown', steps: [{ state: 'unknown' }] });
  });

  describe('on a full disk', () => {
    const fill = () => {
      store.putOperation = () => {
        throw new Error('database or disk is full');
      };
    };

    it('finishes a running operation, notifies listeners and still lists it', async () => {
      const operations = open();
      const { promise: gate, resolve: go } = Promise.withResolvers<void>();
      const begun = operations.begin(
        { kind: 'nodeStop', title: 'Stop node-1', clusterId: 'c-00000001' },
        async (run) => {
          await gate;
          await run.step({ ...whole, step: 'Stop' }, async () => ({ state: 'succeeded', detail: null }));
          return 'node-1 is stopped.';
        },
      );
      const reported: string[] = [];
      operations.onChange(() => {
        throw new Error('this listener writes to the disk, too');
      });
      operations.onChange((operation) => reported.push(operation.state));
      fill();
      go();
      expect(await operations.settled(begun.operationId)).toMatchObject({ state: 'succeeded' });
      expect(reported.at(-1)).toBe('succeeded');
      expect(operations.recent(5)).toMatchObject([{ state: 'succeeded' }]);
      expect(operations.running()).toEqual([]);
    });

    it('fails to begin an operation, and does not count it as running', () => {
      const operations = open();
      fill();
      const begin = () =>
        operations.begin({ kind: 'nodeStop', title: 'Stop', clusterId: 'c-00000001' }, async () => '');
      expect(begin).toThrow('disk is full');
      expect(operations.running()).toEqual([]);
    });
  });

  it('cancels one operation on request, and all others when it shuts down', async () => {
    const operations = open();
    const begin = () =>
      operations.begin({ kind: 'labUp', title: 'Start hosts' }, async (run) => {
        await new Promise((_, reject) => run.signal.addEventListener('abort', () => reject(run.signal.reason)));
        return '';
      }).operationId;
    const [one, other] = [begin(), begin()];
    const stopped = operations.stop(one);
    expect(operations.get(one).isStopping).toBe(true);
    expect(await stopped).toMatchObject({ state: 'unknown', failure: { kind: 'aborted' } });
    expect(await stopped).not.toHaveProperty('isStopping');
    expect(operations.get(other).state).toBe('running');
    await operations.close();
    expect(operations.get(other).state).toBe('unknown');
    expect(await operations.stop(one)).toEqual(operations.get(one));
  });
});
