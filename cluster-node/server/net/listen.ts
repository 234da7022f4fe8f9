/** Listens on a port, with errors that say what to do. */
import type { Server } from 'node:net';
import { isDnsFailure, systemErrorOf } from '../../shared/contract/common/system-error.ts';

/** Another process has the port, or this host does not have the address. */
export class ListenError extends Error {
  override readonly name = 'ListenError';
}

export function listenOn(
  server: Server,
  { host, port }: { host: string; port: number },
  backlog?: number,
): Promise<void> {
  return new Promise((resolve, reject) => {
    server.once('error', reject);
    server.listen({ host, port, backlog }, () => {
      server.off('error', reject);
      // A connection that could not be accepted, as for lack of a descriptor, must not end the process.
      server.on('error', () => {});
      resolve();
    });
  });
}

/** The field of the configuration that sets each port. */
const fields = { peer: 'peerPort', client: 'clientPort', metrics: 'listenMetrics' };

/** Names the port's purpose and the next step in place of a bare EADDRINUSE. Other errors pass unchanged. */
export async function explainListenError<T>(
  { purpose, host, port }: { purpose: keyof typeof fields; host: string; port: number },
  listening: Promise<T>,
): Promise<T> {
  try {
    return await listening;
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    const field = fields[purpose];
    if (code === 'EADDRINUSE')
      throw new ListenError(
        `the ${purpose} port ${host}:${port} is in use by another process; stop it or choose another ${field}`,
        { cause: error },
      );
    if (isDnsFailure(systemErrorOf(error)))
      throw new ListenError(`cannot listen on ${host}:${port} (${code}); make that name resolve on this host`, {
        cause: error,
      });
    if (code === 'EADDRNOTAVAIL' || code === 'EACCES')
      throw new ListenError(
        `cannot listen on ${host}:${port} (${code}); correct address or ${field} of this member in the configuration`,
        { cause: error },
      );
    throw error;
  }
}
