import type { ClusterView } from '../../electron/contract/model.ts';
import type { Client } from './engine-under-test.ts';

/** As a person does it: with the survivors of the preview. */
export async function beginRecovery(client: Client, { clusterId, name }: Pick<ClusterView, 'clusterId' | 'name'>) {
  const preview = await client.recoveries.preview({ clusterId });
  if (preview.refusals.length > 0) throw new Error(preview.refusals.join(' '));
  const survivors = preview.nodes.filter(({ survives }) => survives).map(({ nodeId }) => nodeId);
  return {
    preview,
    ...(await client.recoveries.run({
      clusterId,
      survivors,
      consent: preview.consent,
      confirmName: name,
      why: 'a test',
    })),
  };
}
