import { describe, expect } from 'vitest';
import type { ClientFiles } from '../../../../fixtures/engine/client-files.ts';
import type { Desk } from '../../../../simulation/fleet/stories/desk.ts';
import type { Stage } from '../../../../simulation/fleet/stories/stage.ts';
import { saying, story } from '../../../../simulation/fleet/stories/story.ts';

const ALL = [true, true, true];
const NONE = [false, false, false];
const NEW_CA = { authority: true };
const WITHOUT_PAUSE = { authority: true, finish: true };
const passphrase = 'correct horse battery';

const admissions = (stage: Stage, ...all: ClientFiles[]) => Promise.all(all.map((files) => stage.admitted(files)));

async function withSshTo3(ann: Desk, stage: Stage, answers: boolean): Promise<void> {
  stage.refuseSsh(answers ? [] : [3]);
  await ann.reopen();
}

async function loseConsole(lost: Desk, stage: Stage) {
  lost.close();
  const next = await stage.newConsole([1]);
  const { differences } = await next.adopt();
  await next.view(({ quorum }) => quorum.working === 3);
  return { next, differences };
}

describe('replacing certificates', () => {
  story('does not cut off a working node whose host is unreachable over SSH', async (ann, stage) => {
    await withSshTo3(ann, stage, false);
    expect((await ann.failure(ann.rotate(WITHOUT_PAUSE)))?.message).toContain('node-3 is working with the other nodes');
    await withSshTo3(ann, stage, true);
    expect(await ann.failure(ann.rotate())).toMatchObject({
      kind: 'unfinishedChange',
      remedies: [{ kind: 'finishAuthority' }],
    });
    await ann.done(ann.rotate(WITHOUT_PAUSE));
    expect(await stage.admitted(await stage.clientFiles(ann))).toEqual(ALL);
  });

  story('can abandon a new CA that an unreachable host delays, and old clients keep working', async (ann, stage) => {
    const old = await stage.clientFiles(ann);
    await withSshTo3(ann, stage, false);
    const failure = await ann.failure(ann.rotate(WITHOUT_PAUSE));
    expect(failure?.message).toMatch(
      /node-3 is working with the other nodes.*stopped at the stage "New certificates"/s,
    );
    const moved = await stage.clientFiles(ann);
    await ann.done(ann.run({ kind: 'abandon', clusterId: ann.clusterId }, { kind: 'lockout' }));
    await withSshTo3(ann, stage, true);
    await ann.done(ann.apply());
    expect(await admissions(stage, old, await stage.clientFiles(ann), moved)).toEqual([ALL, ALL, NONE]);
    expect((await ann.view()).unfinished).toEqual([]);
  });

  story('trusts both CAs through a renewal and a repeated command, until it is asked to finish', async (ann, stage) => {
    const old = await stage.clientFiles(ann);
    for (const order of [NEW_CA, {}, NEW_CA]) {
      await stage.underLoad(() => ann.done(ann.rotate(order)));
      expect(await admissions(stage, old, await stage.clientFiles(ann))).toEqual([ALL, ALL]);
    }
    await stage.underLoad(() => ann.done(ann.rotate({ finish: true })));
    expect(await admissions(stage, old, await stage.clientFiles(ann))).toEqual([NONE, ALL]);
  });

  story('renews expired certificates before and during a CA replacement, without finishing it', async (ann, stage) => {
    const files = await stage.clientFiles(ann);
    await stage.expire(ann);
    await ann.done(ann.rotate(NEW_CA));
    expect([await stage.admitted(files), (await ann.view()).keys?.replacement]).toEqual([ALL, 'paused']);
    await stage.expire(ann);
    expect((await ann.view()).health.remedies).toContainEqual({ kind: 'rotateCertificates', cluster: 'main' });
    await ann.done(ann.rotate());
    expect(await admissions(stage, files, await stage.clientFiles(ann))).toEqual([ALL, ALL]);
    await ann.done(ann.rotate({ finish: true }));
    expect(await stage.admitted(await stage.clientFiles(ann))).toEqual(ALL);
    expect((await ann.view()).keys?.replacement).toBeNull();
  });
});

describe('a cluster whose console is lost', () => {
  story('is adopted while it trusts two CAs, and refuses their clients only at --finish', async (ann, stage) => {
    const { clusterId } = ann;
    const old = await stage.clientFiles(ann);
    await stage.put(1, 'a');
    const { next: bob } = await loseConsole(ann, stage);
    await bob.done(bob.rotate(NEW_CA));
    const between = await stage.clientFiles(bob);
    const { next: eve, differences } = await loseConsole(bob, stage);
    expect(differences).toContainEqual(saying('the nodes also trust'));
    await eve.done(eve.rotate(NEW_CA));
    const newest = await stage.clientFiles(eve);
    expect(await admissions(stage, old, between, newest)).toEqual([ALL, ALL, ALL]);

    await eve.done(eve.rotate({ finish: true }));
    const withNewCa = [old, between].map((files) => ({ ...files, ca: newest.ca }));
    expect(await admissions(stage, ...withNewCa, newest)).toEqual([NONE, NONE, ALL]);
    expect(await stage.get(1, 'a')).toBe('new');
    expect(await eve.view()).toMatchObject({ keys: { authorityKey: 'onlyHere', replacement: null }, unfinished: [] });
    const { authority } = await eve.calls.clusters.exportKeys({ clusterId, passphrase });
    expect((await eve.view()).keys?.authorityKey).toBe('onlyHere');
    await eve.calls.clusters.noteKeysSaved({ clusterId, authority });
    expect((await eve.view()).keys?.authorityKey).toBe('copied');
    expect(await eve.plan()).toMatchObject({ changes: 0, warnings: [] });
  });

  story('advises distributing new client files only when a majority accepts them', async (ann, stage) => {
    const { next: bob } = await loseConsole(ann, stage);
    stage.powerOff(2, 3);
    await bob.view(({ quorum }) => quorum.working === 1);
    expect((await bob.done(bob.rotate(NEW_CA))).outcome).toMatch(/^Only 1 of 3 nodes .* must keep their files/);
    expect((await bob.view()).unfinished).toEqual([saying('skipped node-2 and node-3')]);
    stage.powerOn(2, 3);
    await bob.view(({ quorum }) => quorum.working === 3);
    await bob.done(bob.rotate());
    expect((await bob.view()).unfinished).toEqual([saying('Distribute the new files')]);
    expect(await stage.admitted(await stage.clientFiles(bob))).toEqual(ALL);
  });

  story('keeps clients of a half-installed CA working if the next console has only the old key', async (ann, stage) => {
    const { sealed } = await ann.calls.clusters.exportKeys({ clusterId: ann.clusterId, passphrase });
    await ann.done(ann.rotate(NEW_CA));
    const moved = await stage.clientFiles(ann);
    const { next: bob } = await loseConsole(ann, stage);
    await bob.calls.clusters.importKeys({ sealed, passphrase });
    expect(await bob.failure(bob.rotate({ finish: true }))).toMatchObject({
      kind: 'rotationUnderWay',
      remedies: [{ kind: 'replaceLostAuthority' }],
    });
    await bob.done(bob.rotate(NEW_CA));
    expect(await admissions(stage, moved, await stage.clientFiles(bob))).toEqual([ALL, ALL]);
  });
});
