/** The previous release is killed during restores and recoveries. This one finishes or abandons them. */
import { globSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import type { ZodType } from 'zod';
import { labRootFor } from '../../../electron/engine/hosts/lab/lab-place.ts';
import { copyWithSmallRuntime, lightCommand } from '../../fixtures/light.ts';
import { hasReleased, PREVIOUS_RELEASE, releasedCommand } from '../../fixtures/released-bundle.ts';
import { KILLED, Synod } from '../../fixtures/released/synod.ts';

const BEGUN = /Begin the generation.*number \d/;

describe.skipIf(!hasReleased())(
  'an operation interrupted in the previous release (skipped: without its commit)',
  { timeout: 300_000 },
  () => {
    const place = mkdtempSync(join(tmpdir(), 'sy-left-'));
    const onHosts = (pattern: string) => globSync(join(labRootFor(join(place, 'state')), pattern));
    const today = new Synod(lightCommand, place);
    let released = '';

    async function run(synod: Synod, line: string): Promise<string> {
      const { exitCode, stdout, stderr } = await synod.start(line.split(' ')).ended;
      expect(exitCode, `${line}: ${stdout}${stderr}`).toBe(0);
      return stdout;
    }

    const restore = (name: string) => `cluster restore ${name}.backup --into ${name} --confirm ${name}`;
    const recover = 'cluster recover stacked --confirm stacked --without node-2 --accept-loss';
    const read = (name: string) => run(today, `kv list --flat --cluster ${name}`);

    beforeAll(async () => {
      released = join(releasedCommand(PREVIOUS_RELEASE), '../../..');
      const previous = new Synod(copyWithSmallRuntime(join(released, 'dist'), join(place, 'previous')), place);
      const interrupt = async (line: string, at = BEGUN) => {
        const { exitCode, stdout, stderr } = await previous.start(line.split(' ')).killAt(at);
        expect(exitCode, `${line}: ${stdout}${stderr}`).toBe(KILLED);
      };
      await run(previous, 'lab up --hosts 2');
      const create = async (name: string, hosts: string) => {
        await run(previous, `cluster create ${name} --hosts ${hosts} --yes`);
        await run(previous, `kv put saved yes --cluster ${name}`);
        await run(previous, `cluster backup ${name} --to ${name}.backup`);
      };
      await create('stacked', 'host-1,host-2');
      await interrupt(restore('stacked'));
      for (const data of onHosts('host-2/.synod/nodes/*/data')) rmSync(data, { recursive: true });
      await interrupt(recover);
      await interrupt('cluster abandon stacked --yes', /Restore the previous data/);
      for (const name of ['finished', 'abandoned']) {
        await create(name, 'host-1');
        await run(previous, `kv put later yes --cluster ${name}`);
        await interrupt(restore(name));
      }
      await create('recovering', 'host-1,host-2');
      await run(previous, 'node stop node-2 --cluster recovering --yes');
      await interrupt('cluster recover recovering --confirm recovering --without node-2 --accept-loss');
    }, 900_000);

    afterAll(async () => {
      await run(today, 'lab down --yes');
      rmSync(place, { recursive: true });
    }, 60_000);

    test('can be finished if it is a restore', async () => {
      await run(today, restore('finished'));
      expect((await read('finished')).match(/saved|later/g)).toEqual(['saved']);
    });

    test('can be abandoned if it is a restore', async () => {
      await run(today, 'cluster abandon abandoned --yes');
      expect(await read('abandoned')).toContain('later');
    });

    test('can be abandoned if it is a disaster recovery', async () => {
      await run(today, 'cluster abandon recovering --yes');
      await run(today, 'node start node-2 --cluster recovering');
      await run(today, 'kv put later yes --cluster recovering');
      expect((await read('recovering')).match(/saved|later/g)).toEqual(['later', 'saved']);
    });

    test('can be finished if it is a half-abandoned disaster recovery that was begun during an unfinished restore', async () => {
      await run(today, recover);
      expect(await read('stacked')).toContain('saved');
    });

    test('leaves cluster descriptions on the hosts that the previous release can still read', async () => {
      const source = join(released, 'electron/engine/changes/sharing/record/cluster-record.ts');
      const { clusterRecordSchema } = (await import(source)) as { clusterRecordSchema: ZodType };
      const records = onHosts('host-1/.synod/clusters/*.json').map((path): unknown =>
        JSON.parse(readFileSync(path, 'utf8')),
      );
      expect(records.map((record) => clusterRecordSchema.safeParse(record).error)).toEqual(Array(4).fill(undefined));
    });
  },
);
