import { implement } from '@orpc/server';
import { clusterCalls } from '../../contract/clusters.ts';
import type { Operation } from '../../contract/model.ts';
import type { History } from '../telemetry/history.ts';
import { clusterSeries } from '../telemetry/series.ts';
import { type ClusterActParts, ClusterActs } from './cluster-acts.ts';

const os = implement(clusterCalls);

export interface ClusterCallParts extends ClusterActParts {
  readonly history: History;
}

export function clusterHandlers(parts: ClusterCallParts) {
  const { clusters } = parts;
  const acts = new ClusterActs(parts);
  return os.router({
    plan: os.plan.handler(({ input }) => clusters.plan(input)),
    create: os.create.handler(async ({ input }) => started(await clusters.create(input))),
    apply: os.apply.handler(({ input }) => started(clusters.apply(input))),
    resume: os.resume.handler(({ input }) => clusters.resume(input.clusterId)),
    restart: os.restart.handler(({ input }) => clusters.restart(input)),
    previewMembers: os.previewMembers.handler(({ input }) => clusters.members.preview(input)),
    changeMembers: os.changeMembers.handler(({ input }) => clusters.members.begin(input)),
    rotateCertificates: os.rotateCertificates.handler(({ input }) => clusters.rotateCertificates(input)),
    configure: os.configure.handler(({ input }) => acts.configure(input)),
    access: os.access.handler(({ input }) => acts.access(input)),
    shared: os.shared.handler(({ input }) => clusters.shared(input.clusterId)),
    lookToAdopt: os.lookToAdopt.handler(({ input }) => clusters.sharing.look(input)),
    adopt: os.adopt.handler(({ input }) => acts.adopt(input)),
    exportKeys: os.exportKeys.handler(({ input }) => acts.exportKeys(input)),
    noteKeysSaved: os.noteKeysSaved.handler(({ input }) => clusters.sharing.noteKeysSaved(input)),
    importKeys: os.importKeys.handler(({ input }) => acts.importKeys(input)),
    series: os.series.handler(({ input, signal }) => clusterSeries(parts, { ...input, signal })),
  });
}

function started({ operation, clusterId }: { readonly operation: Operation; readonly clusterId: string }) {
  return { operationId: operation.operationId, clusterId };
}
