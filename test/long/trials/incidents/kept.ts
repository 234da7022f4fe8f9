/** Keeps a trial with its bundle, so that a rule can be mended without making the incident again. */
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ClusterTrend } from '../../../../cluster-node/shared/judgement/cluster-trend.ts';
import { readBundle } from '../../../../electron/contract/incidents/bundle.ts';
import { type IncidentFacts, nodeRecordingSchema } from '../../../../electron/contract/incidents/causes.ts';
import { incidentThresholdsSchema } from '../../../../electron/contract/incidents/incidents.ts';
import type { ClusterView } from '../../../../electron/contract/model/model.ts';
import { explainIncident } from '../../../../electron/engine/incidents/causes/explain.ts';
import { IncidentLog } from '../../../../electron/engine/incidents/tracking/pure/incident-log.ts';
import { replaySymptoms } from '../../../../electron/engine/incidents/tracking/pure/replay.ts';
import type { Testbed } from './testbed.ts';
import type { Trial } from './trial.ts';

interface Kept {
  readonly trial: Trial;
  readonly cluster: ClusterView;
}

/** Writes `path`.json and `path`.incident. */
export async function keep(testbed: Testbed, trial: Trial, path: string): Promise<void> {
  const client = await testbed.console();
  const { base64 } = await client.bundles.export({ clusterId: testbed.clusterId, ...trial.whole });
  const [cluster] = (await client.fleet.get()).clusters;
  mkdirSync(join(path, '..'), { recursive: true });
  writeFileSync(`${path}.incident`, base64, 'base64');
  writeFileSync(`${path}.json`, JSON.stringify({ trial, cluster }));
}

/**
 * The folder's trials, with what today's rules make of their recordings. What an open console showed stays as it was.
 * The bundle was made after the healing, so it lacks what only the status of a sick node told.
 */
export async function* keptIn(folder: string): AsyncGenerator<Trial & { readonly facts: IncidentFacts }> {
  const names = readdirSync(folder).filter((name) => name.endsWith('.json'));
  for (const path of names.sort().map((name) => join(folder, name.slice(0, -'.json'.length)))) {
    const { trial, cluster } = JSON.parse(readFileSync(`${path}.json`, 'utf8')) as Kept;
    const { attachments, faults, actions } = await readBundle(new Blob([readFileSync(`${path}.incident`)]));
    const nodes = attachments.flatMap(({ content }) => nodeRecordingSchema.safeParse(content).data ?? []);
    const { clusterId, heartbeatMs, electionTimeoutMs } = cluster;
    const { fromUnixMs, toUnixMs } = trial.explanation;
    const facts: IncidentFacts = {
      clusterId,
      fromUnixMs,
      toUnixMs,
      heartbeatMs,
      electionTimeoutMs,
      nodes,
      faults,
      acts: actions.map(({ kind, title, who, why, startedAtUnixMs, endedAtUnixMs }) => ({
        kind,
        title,
        who,
        why,
        nodeId: nodes.find(({ name }) => title.split(' ').includes(name))?.nodeId ?? null,
        fromUnixMs: startedAtUnixMs,
        toUnixMs: endedAtUnixMs ?? trial.whole.toUnixMs,
      })),
    };
    const trend = new ClusterTrend(null);
    const thresholds = incidentThresholdsSchema.parse({});
    const found = replaySymptoms({ facts: { ...facts, toUnixMs: trial.whole.toUnixMs }, cluster, trend, thresholds });
    const incidents = trial.glances === null ? new IncidentLog(found).incidents : trial.incidents;
    const times = incidents.map((one) => ({
      clusterId: one.clusterId,
      beganAtUnixMs: one.beganAtUnixMs,
      endedAtUnixMs: one.endedAtUnixMs,
    }));
    const known = { ...facts, incidents: times };
    yield { ...trial, incidents, facts: known, explanation: explainIncident(known) };
  }
}
