import { describe, expect, it } from 'vitest';
import { NOW } from '../../../monitoring/status/observed-under-test.ts';
import { dataLossReportOf } from './account.ts';
import { factsOf, said, survey } from './facts-under-test.ts';
import { recoveryPreviewOf } from './recovery.ts';
import { formatZonedTime } from '../../../../shared/times.ts';

describe('the data loss report of a disaster recovery', () => {
  it('lists the chosen slots, the merely accepted slots, and the time after which writes may be lost', () => {
    const facts = factsOf([{}, null, null]);
    expect(said(facts)).toEqual([
      'Certainly chosen: Everything up to slot 100. It is kept.',
      'Possibly acknowledged: 2 later slots were accepted and may have been acknowledged. They are kept.',
      expect.stringContaining(`Unknown: Everything after ${formatZonedTime(NOW - 60_000)} (60 s ago)`),
    ]);
    expect(recoveryPreviewOf(facts).account?.entries[1]?.details).toEqual(['slot 101: put "jobs/7"', 'and 1 more']);
  });

  it('counts as lost the further slots that a lost node was last seen to have decided', () => {
    const facts = factsOf([{}, null, null], { ageMs: 60_000, sample: { decidedUpTo: 130, peers: [] } });
    expect(recoveryPreviewOf(facts).account?.lostSlots).toBe(28);
    expect(said(facts)?.[2]).toMatch(/^Possibly lost: .* may still be on db2 and db3/);
  });

  it('gives an earlier time for the start of the loss if the recovered log ends at a slot whose value is lost', () => {
    const chosen = [{ from: 1, upTo: 50 }];
    expect(recoveryPreviewOf(factsOf([{ chosen }, null, null])).account).toMatchObject({
      chosenUpTo: 50,
      acceptedSlots: 0,
      lostSlots: 50,
      knownUntilUnixMs: NOW - 120_000,
    });
  });

  it('does not derive the time at which the loss starts from a value that was only accepted', () => {
    const caughtUp = [{ atUnixMs: NOW - 1000, decidedUpTo: 102 }, ...survey.caughtUp];
    expect(recoveryPreviewOf(factsOf([{ caughtUp }, null, null])).account?.knownUntilUnixMs).toBe(NOW - 60_000);
  });

  it('says that the loss starts no later than the previous recovery, if all data written since then is lost', () => {
    const facts = factsOf([{}, null, null]);
    const seed = { slot: 100, sha256: '', bytes: 1, revisionBump: 0, isPlanted: true };
    const beginning = { kind: 'recover', generation: 2, revision: 1, membersBefore: 3, hasServed: true, seed } as const;
    const cluster = {
      ...facts.cluster,
      generation: { number: 2, startedAtUnixMs: NOW - 90_000, nextMemberSlot: 4 },
      beginnings: [{ ...beginning, beganAtUnixMs: NOW - 90_000 }],
    };
    expect(recoveryPreviewOf({ ...facts, cluster }).account?.knownUntilUnixMs).toBe(NOW - 90_000);
  });

  it('does not derive the time at which the loss starts from the nodes of an earlier recovery attempt, which never had the latest writes', () => {
    const facts = factsOf([{}, null, null]);
    const beginnings = [2, 3].map((generation) => ({ generation, hasServed: false, beganAtUnixMs: NOW }));
    const cluster = { ...facts.cluster, generation: { number: 3 }, beginnings } as typeof facts.cluster;
    expect(dataLossReportOf({ ...facts, cluster, generation: 2, served: 'no' }).knownUntilUnixMs).toBeNull();
  });

  it('says so if it cannot tell from what time writes are lost', () => {
    const facts = factsOf([{ caughtUp: [] }, null, null]);
    expect(recoveryPreviewOf(facts).account?.knownUntilUnixMs).toBeNull();
    expect(said(facts)?.at(-1)).toContain('may be of any age');
  });

  it('says that nothing is lost only if a quorum of the disks is intact', () => {
    expect(said(factsOf([{}, {}, {}]))?.at(-1)).toMatch(/no acknowledged write is lost\.$/);
    expect(said(factsOf([{}, {}, null]))?.at(-1)).toMatch(/is lost, unless another console has recovered .* on db3\.$/);
    expect(said(factsOf([{}, { isWhole: false }, null]))?.at(-1)).toMatch(/are lost\.$/);
  });
});
