/**
 * Each runbook is followed on a cluster that has its problem: every command as written, then a client's write and read.
 */
import { join } from 'node:path';
import { afterAll, afterEach, describe, expect, it } from 'vitest';
import { hasEtcdctl } from '../../fixtures/etcd/real-etcd.ts';
import { until } from '../../fixtures/until.ts';
import { cases, type Testbed } from './cases.ts';
import { sectionsOf, type WrittenCommand } from '../../fixtures/runbooks/page.ts';
import { Site } from './site.ts';

type Runbook = keyof typeof cases;

const RUNBOOKS = Object.keys(cases) as Runbook[];
const SEEN_WITHIN_MS = 60_000;
const IMPAIRED = 3;

/** The runbooks share a cluster, so their outages can add up. The status then says so for minutes after the last one. */
function isOnlyRecurring(status: string): boolean {
  const [quorum = '', ...others] = status.split('\n').filter((line) => line.startsWith('  - '));
  const allWork = /(\d) of \1 nodes work/.test(quorum);
  return allWork && others.length > 0 && others.every((point) => point.endsWith('on several occasions.'));
}

/** The quota and db1's disk are small until their runbooks have enlarged them. */
async function createCluster(site: Site, first: Runbook): Promise<Testbed> {
  const isAhead = (runbook: Runbook) => RUNBOOKS.indexOf(first) <= RUNBOOKS.indexOf(runbook);
  const quota = isAhead('quota-reached') ? '8MiB' : '2GiB';
  const disk = isAhead('disk-full') ? 'small' : 'large';
  await site.open();
  await site.succeeds(
    `synod cluster create orders --hosts db1,db2,db3 --quota ${quota} --data-dir db1=${site.dir}/${disk}`,
  );
  const client = await site.newClient();
  await client.put('first', 'kept');
  return { site, client };
}

async function follow(site: Site, { line, exitCode }: WrittenCommand): Promise<true> {
  // The one thing that is not as written: a test may not use a folder in /srv.
  const { code, said } = await site.run(line.replace('/srv/large', join(site.dir, 'large')));
  const isMended = exitCode === 0 && code === IMPAIRED && line.includes('--exit-code') && isOnlyRecurring(said);
  expect(isMended ? 0 : code, said).toBe(exitCode);
  if (line.startsWith('synod cluster access')) await site.useAccess(line);
  return true;
}

describe.runIf(hasEtcdctl)('a runbook, followed as written', { timeout: 400_000 }, () => {
  let sharedSite: Site | null = null;
  let testbed: Testbed | null = null;

  async function discardCluster(): Promise<void> {
    const site = sharedSite;
    testbed?.client.close();
    [sharedSite, testbed] = [null, null];
    await site?.close();
  }

  // A runbook that has failed may leave its trouble behind, so the next one gets a new cluster.
  afterEach(({ task }) => (task.result?.state === 'fail' ? discardCluster() : undefined));
  afterAll(discardCluster);

  it.for(RUNBOOKS)('restores service: %s', async (runbook, { skip }) => {
    const site = (sharedSite ??= new Site());
    const own = (testbed ??= await createCluster(site, runbook));
    const { before, after = {}, elsewhere = [], obstacle } = cases[runbook];
    const why = obstacle?.(site) ?? null;
    skip(why !== null, why ?? '');
    const sections = sectionsOf(runbook).filter(({ heading }) => !elsewhere.includes(heading));
    expect(sections.map(({ heading }) => heading)).toEqual(
      expect.arrayContaining(Object.keys({ ...before, ...after })),
    );
    for (const { heading, commands } of sections) {
      await before[heading]?.(own);
      // Those that only look are repeated, because a status takes some seconds to follow.
      const onlyLooks = ['Symptoms', 'Verify the result'].includes(heading);
      for (const command of commands)
        await (onlyLooks || command.isRepeatable
          ? until(command.line, () => follow(site, command), SEEN_WITHIN_MS)
          : follow(site, command));
      await after[heading]?.(own);
    }
    await until("a client's put", () => own.client.put('followed', runbook));
    expect(Buffer.from((await own.client.get('first'))?.value ?? []).toString()).toBe('kept');
  });
});

if (!hasEtcdctl) it('skipped: needs etcdctl', ({ skip }) => skip());
