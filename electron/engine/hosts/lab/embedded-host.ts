/**
 * An SSH server that acts as one host, with its own address, host key and home folder. It has one user with one key.
 */
import { timingSafeEqual } from 'node:crypto';
import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import ssh2, { type AuthContext, type Connection, type Server } from 'ssh2';
import { type LabHostEnvironment, serveLabSshSession } from './host-session.ts';

export interface EmbeddedHostOptions {
  address: string;
  /** Ports in the order in which they are tried. The first free one is used. */
  ports: readonly number[];
  /** Private key in OpenSSH's text format. */
  hostKey: string;
  user: string;
  /** The only key that may log in: "ssh-ed25519 AAAA…". */
  clientPublicKey: string;
  place: LabHostEnvironment;
}

/** Starts the server and returns it with its port. If no port is free, throws the error of the last one. */
export async function startEmbeddedHost(options: EmbeddedHostOptions): Promise<{ server: Server; sshPort: number }> {
  let problem: unknown = new Error('no port was given');
  for (const port of options.ports) {
    const server = makeServer(options);
    try {
      server.listen(port, options.address);
      await once(server, 'listening');
      return { server, sshPort: (server.address() as AddressInfo).port };
    } catch (error) {
      problem = error;
    }
  }
  throw problem;
}

function makeServer(options: EmbeddedHostOptions): Server {
  const algorithms = { compress: ['none' as const] };
  return new ssh2.Server({ hostKeys: [options.hostKey], algorithms }, (client: Connection) => {
    (client as Connection & { setNoDelay: (noDelay: boolean) => void }).setNoDelay(true);
    // Clients may disconnect at any time.
    client.on('error', () => {});
    client.on('authentication', (context) => authenticate(context, options));
    client.on('ready', () => {
      client.on('session', (accept) => serveLabSshSession(accept(), options.place));
    });
  });
}

function authenticate(context: AuthContext, options: EmbeddedHostOptions): void {
  if (context.method !== 'publickey' || context.username !== options.user) return context.reject(['publickey']);
  const allowed = ssh2.utils.parseKey(options.clientPublicKey);
  if (allowed instanceof Error) return context.reject();
  const wire = allowed.getPublicSSH();
  const sameKey =
    context.key.algo === allowed.type &&
    wire.length === context.key.data.length &&
    timingSafeEqual(wire, context.key.data);
  if (!sameKey) return context.reject(['publickey']);
  // Without a signature, the client only asks whether this key would be accepted.
  if (context.signature === undefined || context.blob === undefined) return context.accept();
  // According to its types, ssh2 returns a boolean. But if it cannot verify, it returns an Error, which is truthy.
  const verified: unknown = allowed.verify(context.blob, context.signature, context.hashAlgo);
  if (verified === true) context.accept();
  else context.reject(['publickey']);
}
