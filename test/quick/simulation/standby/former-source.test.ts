import { describe, expect, it } from 'vitest';
import { FormerSourceNotes } from '../../../../cluster-node/services/standby/former-source-notes.ts';
import { PutRequest } from '../../../../cluster-node/shared/contract/etcd/rpc.ts';
import { StandbyWorld } from '../../../simulation/standby/world.ts';

/** A standby that was promoted after one write of each key. The first write has revision 2. */
async function promoted(written = ['a', 'b', 'c']) {
  const world = new StandbyWorld(1, {});
  const pass = (ms: number) => world.runUntil(world.time.nowMs + ms, () => undefined);
  const write = (...keys: string[]) => keys.forEach((key) => world.etcd.write([[key, '']]));
  world.elect();
  write(...written);
  await pass(5000);
  void world.term?.leader.promote({ requestId: 'one', bumpIfLossy: null });
  await pass(5000);
  const revision = written.length + 1;
  expect(world.notes.current()?.found).toMatchObject({ copiedUpTo: revision, foundAt: revision, lackedWrites: 0 });
  /** As after a recovery, or an upgrade from a release that kept no notes. */
  const loseNotes = () => {
    const admin = () => ({ standby: world.machine.admin.standby, promotedAtRevision: null });
    world.term?.end.abort();
    world.notes = new FormerSourceNotes({ admin, stored: null, onChange: () => undefined });
    world.elect();
  };
  return { world, etcd: world.etcd, pass, write, loseNotes, found: () => world.notes.current()?.found };
}

describe('a promoted standby that keeps its former primary, an etcd cluster, read-only', () => {
  it('makes the etcd read-only again before any write if it has begun to ignore its NOSPACE alarms, and keeps other alarms', async () => {
    const { etcd, pass, found } = await promoted();
    etcd.setAlarm(99n, true);
    etcd.fillUpAndFreeSpace();
    await pass(5000);
    expect([etcd.acceptsWrites, etcd.alarms.has(99n), found()?.lackedWrites]).toEqual([false, true, 0]);
  });

  it('leaves a wiped etcd writable, even after it has passed the old revision', async () => {
    const { etcd, pass, write, found } = await promoted();
    etcd.wipe();
    await pass(2000);
    write('x', 'y', 'z', 'a', 'b');
    await pass(5000);
    expect(etcd.acceptsWrites).toBe(true);
    expect(found()).toMatchObject({ isWiped: true, lackedWrites: 0 });
  });

  it('leaves a wiped etcd writable that has compacted before the standby first sees it', async () => {
    const { etcd, pass, write, found } = await promoted();
    etcd.wipe();
    write('x', 'y');
    etcd.compactedUpTo = 3;
    await pass(2000);
    expect([etcd.acceptsWrites, found()?.isWiped]).toEqual([true, true]);
  });

  it('makes an etcd that first returns empty read-only once it is restored from an older backup', async () => {
    const { etcd, pass, found } = await promoted();
    const backup = etcd.history.slice(2, 4);
    etcd.wipe();
    await pass(2000);
    etcd.history.push(...backup);
    await pass(2000);
    expect(etcd.acceptsWrites).toBe(false);
    expect(found()).toMatchObject({ isWiped: false, foundAt: 3, mayLackMore: true });
  });

  it.for([false, true])(
    'makes a restored etcd read-only even if the standby has deleted all of its keys (compacted: %s)',
    async (isCompacted) => {
      const { world, etcd, pass, found } = await promoted();
      world.decide({ kind: 'deleteRange', request: { key: Buffer.of(0), rangeEnd: Buffer.of(0), prevKv: false } });
      if (isCompacted) {
        world.decide({ kind: 'put', request: PutRequest.create({ key: Buffer.from('new') }) });
        world.decide({ kind: 'compact', request: { revision: BigInt(world.machine.revision), physical: false } });
        while (world.machine.sweep(100));
      }
      const backup = etcd.history.slice(2, 4);
      etcd.wipe();
      etcd.history.push(...backup);
      etcd.compactedUpTo = isCompacted ? 3 : 0;
      await pass(2000);
      expect([etcd.acceptsWrites, found()?.isWiped]).toEqual([false, false]);
    },
  );

  it("makes an etcd read-only that was restored from a compacted backup older than all of the standby's keys", async () => {
    const { world, etcd, pass, found } = await promoted(['a', 'a', 'b', 'c', 'kept']);
    world.decide({
      kind: 'deleteRange',
      request: { key: Buffer.from('a'), rangeEnd: Buffer.from('d'), prevKv: false },
    });
    world.decide({ kind: 'put', request: PutRequest.create({ key: Buffer.from('new') }) });
    world.decide({ kind: 'compact', request: { revision: BigInt(world.machine.revision), physical: false } });
    while (world.machine.sweep(100));
    const backup = etcd.history.slice(2, 4);
    etcd.wipe();
    etcd.history.push(...backup);
    etcd.compactedUpTo = 3;
    await pass(2000);
    expect([etcd.acceptsWrites, found()?.isWiped]).toEqual([false, false]);
  });

  it("counts the etcd's uncopied writes from its current revision if the record that the promotion lost nothing is gone", async () => {
    const { etcd, pass, write, found, loseNotes } = await promoted();
    loseNotes();
    await pass(2000);
    etcd.disarm();
    write('late');
    await pass(2000);
    expect(found()).toMatchObject({ copiedUpTo: 4, lackedWrites: 1, mayLackMore: false });
  });

  it("still reports that it may lack some of the etcd's writes after all nodes have lost their count of them", async () => {
    const { etcd, pass, write, found, loseNotes } = await promoted();
    etcd.disarm();
    write('late');
    await pass(2000);
    loseNotes();
    await pass(2000);
    expect(found()).toMatchObject({ lackedWrites: 0, mayLackMore: true });
  });
});
