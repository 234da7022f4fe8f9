import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pino } from 'pino';
import { afterAll, afterEach, beforeEach, describe, expect, it } from 'vitest';
import { auditResultOf } from '../../../contract/state/audit.ts';
import { asPerson, currentAuthor } from '../computer/person.ts';
import { FailureError } from '../failures/failure.ts';
import { OperationManager } from '../operations/operations.ts';
import { FleetStore } from '../store/store.ts';
import { AuditLog } from './audit.ts';
import { clusterAuditFieldsOf } from './pure/shared-entry.ts';

const folder = mkdtempSync(join(tmpdir(), 'synod-audit-'));
let now = 1_000_000;
const clock = () => now;
let store: FleetStore;
let operations: OperationManager;
let audit: AuditLog;

beforeEach(() => {
  store = new FleetStore({ path: join(folder, `${(now += 1)}.db`), clock });
  operations = new OperationManager({ store, log: pino({ level: 'silent' }), clock });
  audit = new AuditLog({ store, clock });
  audit.follow(operations);
});
afterEach(() => store.close());
afterAll(() => rmSync(folder, { recursive: true }));

const failover = { kind: 'failover', title: 'Make node-2 the leader' } as const;

const as = <T>(name: string, work: () => T) => asPerson({ name, role: 'operator' }, work);

describe('the audit log', () => {
  it('still names the person who started an operation after their API call has returned', async () => {
    const left = Promise.withResolvers<void>();
    const { operationId } = await as('ann', () =>
      operations.begin(failover, async (run) => {
        await left.promise;
        const about = { ...failover, operationId: run.operationId, cluster: null, why: null, plan: null };
        return audit.of(about, async () => `Done for ${currentAuthor()}.`);
      }),
    );
    await as('bob', () => left.resolve());
    await operations.settled(operationId);
    expect(audit.list({ limit: 10 })).toMatchObject([{ who: 'ann', outcome: 'Done for ann.' }]);
  });

  it('does not attribute later background work to the person whose API call set it off', async () => {
    const later = Promise.withResolvers<void>();
    const { done } = await as('ann', () => ({ done: later.promise.then(() => audit.act(failover, () => {})) }));
    later.resolve();
    await done;
    expect(audit.list({ limit: 10 })).toMatchObject([{ who: currentAuthor() }]);
  });

  it('finds entries by their author and their period', async () => {
    const startUnixMs = now;
    for (const name of ['Ann@example.org', 'anne', 'bob'])
      await as(name, () => audit.act(failover, () => (now += 100))).then(() => (now += 100));
    const found = (query: object) => audit.list({ limit: 10, ...query }).map(({ who }) => who);
    expect(found({ who: 'ann' })).toEqual(['Ann@example.org']);
    expect(found({ who: 'ann@example.org' })).toEqual(['Ann@example.org']);
    expect(found({ fromUnixMs: startUnixMs + 250 })).toEqual(['bob', 'anne']);
    expect(found({ fromUnixMs: startUnixMs + 150, toUnixMs: startUnixMs + 350 })).toEqual(['anne']);
  });

  it('automatically records an operation with its reason and steps', async () => {
    const { operationId } = operations.begin(failover, async (run) => {
      await run.step({ hostId: 'h-ab12cd34', host: 'db2', step: 'Hand over' }, async () => {
        now += 40;
        return { state: 'succeeded', detail: 'under ballot 7.2' };
      });
      return 'node-2 leads.';
    });
    audit.explain(operationId, 'ticket 4711');
    await operations.settled(operationId);
    expect(audit.list({ limit: 10 })).toMatchObject([
      {
        operationId,
        host: 'db2',
        why: 'ticket 4711',
        result: 'succeeded',
        outcome: 'node-2 leads.',
        steps: [{ host: 'db2', step: 'Hand over', state: 'succeeded', detail: 'under ballot 7.2', tookMs: 40 }],
      },
    ]);
  });

  it('shows an operation that a user stopped as cancelled, and gives its result as unknown in machine-readable output', async () => {
    const { operationId } = operations.begin(failover, async ({ signal }) => {
      await once(signal, 'abort');
      throw signal.reason;
    });
    await operations.stop(operationId);
    const entries = audit.list({ limit: 10, search: 'cancelled' });
    expect(entries).toMatchObject([{ result: 'unknown', outcome: 'It was stopped.' }]);
    expect(entries.map(auditResultOf)).toEqual(['cancelled']);
    expect(entries.map(clusterAuditFieldsOf)).toMatchObject([{ isCancelled: true }]);
  });

  it("keeps the advice that came with an operation's failure", async () => {
    const advice = { nextStep: 'Start node-2.', remedies: [{ kind: 'startNode', node: 'node-2' }] } as const;
    const { operationId } = operations.begin(failover, () =>
      Promise.reject(new FailureError({ kind: 'refused', message: 'node-2 does not run.', ...advice })),
    );
    await operations.settled(operationId);
    expect(audit.list({ limit: 10 })).toMatchObject([{ result: 'failed', ...advice }]);
  });

  it('keeps the commands that were run for an operation, and a reason that is given while it runs', async () => {
    const about = {
      kind: 'clusterDestroy',
      title: 'Destroy orders',
      cluster: 'orders',
      why: null,
      plan: null,
    } as const;
    const { operationId } = operations.begin(about, (run) =>
      audit.of({ ...about, operationId: run.operationId }, async (log) => {
        await Promise.resolve();
        await log.record('db1', 'rm -r data', async () => ({ exitCode: 0 }));
        return 'Gone.';
      }),
    );
    audit.explain(operationId, 'not needed any more');
    await operations.settled(operationId);
    expect(audit.list({ limit: 10 })).toMatchObject([
      {
        cluster: 'orders',
        why: 'not needed any more',
        commands: [{ host: 'db1', command: 'rm -r data', exitCode: 0 }],
      },
    ]);
  });

  it('records one-step actions that are no long-running operations, both successful and failed', async () => {
    const act = { kind: 'hostKeyTrust', title: 'Trust the host key of db1', host: 'db1' };
    await audit.act(
      act,
      () => 'SHA256:abc',
      (fingerprint) => fingerprint,
    );
    const refused = new FailureError({ kind: 'refused', message: 'It is another key.', nextStep: 'Look.' });
    await expect(audit.act(act, () => Promise.reject(refused))).rejects.toBe(refused);
    expect(audit.list({ limit: 10 }).map(({ result, outcome, nextStep }) => [result, outcome, nextStep])).toEqual(
      expect.arrayContaining([
        ['succeeded', 'SHA256:abc', undefined],
        ['failed', 'It is another key.', 'Look.'],
      ]),
    );
  });

  it('records a failure that an action returns instead of throwing', async () => {
    const { failure } = new FailureError({
      kind: 'refused',
      message: 'Connection refused.',
      nextStep: 'Check the port.',
    });
    await audit.act(
      { kind: 'hostAdd', title: 'Add host db1' },
      () => failure,
      (returned) => returned,
    );
    expect(audit.list({ limit: 1 })).toMatchObject([
      { result: 'failed', outcome: 'Connection refused.', nextStep: 'Check the port.' },
    ]);
  });

  it('can be searched for entries that have all given words, a cluster or a result, and returns no others', async () => {
    await audit.act({ kind: 'a', title: 'Set the timeouts of orders', cluster: 'orders' }, () => null);
    await audit.act({ kind: 'b', title: 'Add host db1', host: 'db1' }, () => null);
    const titles = (question: Omit<Parameters<AuditLog['list']>[0], 'limit'>) =>
      audit.list({ limit: 10, ...question }).map(({ title }) => title);
    expect(titles({ search: 'DB1 add' })).toEqual(['Add host db1']);
    expect(titles({ search: 'db1 orders' })).toEqual([]);
    expect(titles({ cluster: 'orders' })).toEqual(['Set the timeouts of orders']);
    expect(titles({ result: 'failed' })).toEqual([]);
    expect(audit.list({ limit: 1 })).toHaveLength(1);
  });
});
