/** Each runbook is followed on a cluster that has its trouble: every command as written, then a client's write and read. */
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { hasEtcdctl } from '../../fixtures/etcd/real-etcd.ts';
import { until } from '../../fixtures/until.ts';
import { cases, type Testbed } from './cases.ts';
import { sectionsOf, type WrittenCommand } from '../../fixtures/runbooks/page.ts';
import { Site } from './site.ts';

const SEEN_WITHIN_MS = 60_000;
const IMPAIRED = 3;

/** The runbooks share a cluster, so their outages can add up. The status then says so for minutes after the last one. */
function isOnlyRecurring(status: string): boolean {
  const [quorum = '', ...others] = status.split('\n').filter((line) => line.startsWith('  - '));
  const allWork = /(\d) of \1 nodes work/.test(quorum);
  return allWork && others.length > 0 && others.every((point) => point.endsWith('on several occasions.'));
}

describe.runIf(hasEtcdctl)('the runbooks', { timeout: 400_000 }, () => {
  const site = new Site();
  let testbed: Testbed;

  beforeAll(async () => {
    await site.open();
    await site.succeeds(
      `synod cluster create orders --hosts db1,db2,db3 --quota 8MiB --data-dir db1=${site.dir}/small`,
    );
    testbed = { site, client: await site.newClient() };
    await testbed.client.put('first', 'kept');
  }, 400_000);
  afterAll(async () => {
    testbed?.client.close();
    await site.close();
  }, 120_000);

  async function follow({ line, exitCode }: WrittenCommand): Promise<true> {
    // The one thing that is not as written: a test may not use a folder in /srv.
    const { code, said } = await site.run(line.replace('/srv/large', join(site.dir, 'large')));
    const isMended = exitCode === 0 && code === IMPAIRED && line.includes('--exit-code') && isOnlyRecurring(said);
    expect(isMended ? 0 : code, said).toBe(exitCode);
    if (line.startsWith('synod cluster access')) await site.useAccess(line);
    return true;
  }

  it.for(Object.keys(cases) as (keyof typeof cases)[])('%s', async (runbook, { skip }) => {
    const { before, after = {}, elsewhere = [], obstacle } = cases[runbook];
    const why = obstacle?.(site) ?? null;
    skip(why !== null, why ?? '');
    const sections = sectionsOf(runbook).filter(({ heading }) => !elsewhere.includes(heading));
    expect(sections.map(({ heading }) => heading)).toEqual(
      expect.arrayContaining(Object.keys({ ...before, ...after })),
    );
    for (const { heading, commands } of sections) {
      await before[heading]?.(testbed);
      // Those that only look are repeated, because a status takes some seconds to follow.
      const onlyLooks = ['Symptoms', 'Verify the result'].includes(heading);
      for (const command of commands)
        await (onlyLooks ? until(command.line, () => follow(command), SEEN_WITHIN_MS) : follow(command));
      await after[heading]?.(testbed);
    }
    await until("a client's put", () => testbed.client.put('followed', runbook));
    expect(Buffer.from((await testbed.client.get('first'))?.value ?? []).toString()).toBe('kept');
  });
});

if (!hasEtcdctl) it('skipped: needs etcdctl', ({ skip }) => skip());
