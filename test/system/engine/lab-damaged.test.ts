/** A lab that has nodes and damaged state files reports the file, and can still be removed. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import {
  buildResources,
  cleanUp,
  type EngineUnderTest,
  ended,
  makeStateDir,
  startEngine,
  succeeded,
  withSmallRuntime,
} from '../../fixtures/engine/engine-under-test.ts';

describe.skipIf(process.platform !== 'linux')('a local test lab with damaged state files', { timeout: 60_000 }, () => {
  const stateDir = makeStateDir();
  const dist = join(stateDir, 'dist');
  let under: EngineUnderTest;

  beforeAll(async () => {
    under = await startEngine(stateDir, withSmallRuntime(await buildResources(dist), dist));
  });
  afterAll(async () => {
    await under.engine.close();
    await cleanUp(stateDir);
  });

  it('names the damaged file, and can still be removed together with its nodes', async () => {
    const { client } = under;
    await succeeded(client, (await client.lab.createTrialCluster({ nodes: 1 })).operationId);
    for (const name of ['lab.json', 'server.json']) writeFileSync(join(stateDir, 'lab', name), '{"root"');
    const problem = {
      kind: 'labUnreadable',
      message: expect.stringContaining(join(stateDir, 'lab', 'lab.json')),
      remedies: [{ kind: 'removeLab' }],
    };
    await expect(client.lab.status()).rejects.toMatchObject({ code: 'FAILED', data: problem });
    expect(await ended(client, (await client.lab.up({ hosts: 1 })).operationId)).toMatchObject({ failure: problem });
    await succeeded(client, (await client.lab.down({ confirm: 'lab' })).operationId);
    expect(await client.lab.status()).toMatchObject({ running: false, hosts: [], residue: [] });
    expect(await client.fleet.get()).toMatchObject({ clusters: [], hosts: [] });
    await succeeded(client, (await client.lab.up({ hosts: 1 })).operationId);
  });
});
