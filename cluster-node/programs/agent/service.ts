/** Selects a node's service implementation: supervisor or systemd. */
import type { ServiceState } from '../../shared/contract/calls/sample.ts';
import { unknownServiceState } from './answering.ts';
import { agentTimeoutsMs } from './limits.ts';
import type { FoundNodeFolder, NodeFolder } from './node-folders.ts';
import type { NodeService } from './node-service.ts';
import { supervisedService } from './supervised-service.ts';
import { systemdService } from './systemd-service.ts';

export function nodeServiceOf(folder: NodeFolder): NodeService {
  return folder.keeper === 'systemd' ? systemdService(folder) : supervisedService(folder);
}

/** For samples. A folder that cannot be used is shown as `unknown` with the reason rather than left out. */
export async function serviceStateOfFolder({ nodeId, ...found }: FoundNodeFolder): Promise<ServiceState> {
  return found.folder
    ? nodeServiceOf(found.folder).state(agentTimeoutsMs.answerInSample)
    : unknownServiceState(nodeId, found.why);
}
