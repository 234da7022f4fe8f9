import { implement } from '@orpc/server';
import { clusterFileCalls } from '../../../contract/cluster-files.ts';
import { beginChange } from '../runner/runner.ts';
import { applyFile } from './apply-file.ts';
import { addHosts, hostsOf } from './file-hosts.ts';
import type { FileParts } from './parts.ts';
import { observeFile, showPlan } from './plan-file.ts';
import { readClusterFile } from './read-file.ts';
import { writeFile } from './write-file.ts';

const os = implement(clusterFileCalls);

export function clusterFileHandlers(parts: FileParts) {
  return os.router({
    write: os.write.handler(async ({ input }) => ({ text: await writeFile(parts, input.clusterId) })),
    plan: os.plan.handler(async ({ input }) => showPlan(await observeFile(parts, input))),
    addHosts: os.addHosts.handler(async ({ input: { text, source, folder } }) => ({
      waiting: await addHosts(parts, await hostsOf(parts, readClusterFile(text, source), folder)),
    })),
    apply: os.apply.handler(({ input }) =>
      beginChange(parts, applyFile, { order: input, why: input.why, acceptDowngrade: input.acceptDowngrade }),
    ),
  });
}
