/** Opens an engine in this process. It serves windows through ports and the command line through the unix socket. */
import { RPCHandler } from '@orpc/server/message-port';
import { engineLog } from '../cli/log.ts';
import { createEngine, type EngineResources } from '../engine/engine.ts';
import type { SecretStore } from '../engine/hosts/registry/secrets.ts';
import { openEngineSocket } from '../serve/socket-server.ts';
import type { ServedEngine } from './served-engine.ts';

export async function openOwnEngine(options: {
  readonly stateDir: string;
  readonly resources: EngineResources;
  readonly secrets: SecretStore;
}): Promise<ServedEngine> {
  const { stateDir, resources, secrets } = options;
  const startedAs = 'the desktop application';
  const engine = await createEngine({ stateDir, resources, log: engineLog(), secrets, startedAs });
  const socket = await openEngineSocket(engine, stateDir);
  const rpc = new RPCHandler(engine.router);
  return {
    isJoined: false,
    connect: (port) => {
      rpc.upgrade(port, { context: {} });
      port.start();
    },
    close: async () => {
      await socket.close();
      await engine.close();
    },
  };
}
