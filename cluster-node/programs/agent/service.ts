/** Selects a node's service implementation: supervisor or systemd. */
import type { ServiceState } from '../../shared/contract/calls/sample.ts';
import { unknownState } from './answering.ts';
import { limitMs } from './limits.ts';
import type { FoundFolder, NodeFolder } from './node-folders.ts';
import type { NodeService } from './node-service.ts';
import { supervisedService } from './supervised-service.ts';
import { systemdService } from './systemd-service.ts';

export function serviceOf(folder: NodeFolder): NodeService {
  return folder.keeper === 'systemd' ? systemdService(folder) : supervisedService(folder);
}

/** For samples. A folder that cannot be used is shown as `unknown` with the reason rather than left out. */
export async function stateOfFound({ nodeId, ...found }: FoundFolder): Promise<ServiceState> {
  return found.folder ? serviceOf(found.folder).state(limitMs.answerInSample) : unknownState(nodeId, found.why);
}
