/** The virtual machine as an operator's server: the host `db`, with a cluster `shop` of one node in the system place. */
import { afterAll, beforeAll } from 'vitest';
import { builtCommand } from '../../fixtures/built.ts';
import { until } from '../../fixtures/until.ts';
import { run } from '../../lab/command.ts';
import { Synod } from '../../fixtures/released/synod.ts';
import { buildImage, GUEST_MS, Machine } from './machine.ts';

/** In the guest's shell, the node's unit. */
export const UNIT = 'synod-$(ls /etc/synod/nodes)';

interface Access {
  readonly endpoints: readonly string[];
  readonly tls: Readonly<Record<'ca' | 'cert' | 'key', string>>;
}

export class Server extends Machine {
  readonly command = new Synod(builtCommand, this.folder);
  access!: Access;

  /** Throws unless the command succeeds. */
  async synod(line: string): Promise<string> {
    const { exitCode, stdout, stderr } = await this.command.start(line.split(' ')).ended;
    if (exitCode !== 0) throw new Error(`synod ${line} ended with ${exitCode}: ${stdout}${stderr}`);
    return stdout;
  }

  /** What the command prints, whatever its exit code. */
  async says(line: string): Promise<string> {
    const { stdout, stderr } = await this.command.start(line.split(' ')).ended;
    return `${stdout}${stderr}`;
  }

  async addHost(): Promise<void> {
    const [, fingerprint] = (await run(['ssh-keygen', '-lf', this.hostKey])).split(' ');
    const login = `--port ${this.sshPort} --user ops --key ${this.key} --fingerprint ${fingerprint}`;
    await this.synod(`host add db --address 127.0.0.1 ${login} --listen-client 0.0.0.0`);
  }

  async createCluster(
    command = `cluster create shop --hosts db --place system --data-dir /srv/data --client-port ${this.clientPort}`,
  ): Promise<void> {
    // Under emulation, Node may take a minute to load the program, and so may each reading of SMART.
    await this.sh(`cd /etc/systemd/system; mkdir -p /srv/data synod-.service.d synod_drives-.timer.d
      printf '[Service]\\nTimeoutStartSec=600\\n' >synod-.service.d/emulated.conf
      printf '[Timer]\\nOnActiveSec=\\nOnActiveSec=300\\nOnUnitActiveSec=600\\n' >synod_drives-.timer.d/emulated.conf`);
    await this.synod(`${command} --yes`);
    this.access = JSON.parse(await this.synod('--json cluster access shop')) as Access;
  }

  /** `mount`: a script that mounts an empty file system on /srv/data. */
  async moveData(mount: string): Promise<void> {
    await this.sh(`systemctl stop ${UNIT}; mv /srv/data/synod /srv/moving; ! mountpoint -q /srv/data || umount /srv/data
      ${mount}
      mv /srv/moving /srv/data/synod; sync; systemctl start ${UNIT}`);
    await this.serves();
  }

  etcdctl(...words: string[]): Promise<string> {
    const { endpoints, tls } = this.access;
    const files = [`--cacert=${tls.ca}`, `--cert=${tls.cert}`, `--key=${tls.key}`];
    return run([
      'etcdctl',
      `--endpoints=${endpoints.join()}`,
      ...files,
      '--dial-timeout=20s',
      '--command-timeout=20s',
      ...words,
    ]);
  }

  async serves(): Promise<void> {
    await until('the node takes a write', () => this.etcdctl('put', 'serves', 'yes'), GUEST_MS);
  }
}

/** A booted server for the tests of one file. */
export function serverOfFile(kernelWords = ''): Server {
  const server = new Server();
  beforeAll(async () => {
    await buildImage();
    await server.create();
    await server.boot(kernelWords);
    await server.addHost();
  });
  afterAll(() => server.remove());
  return server;
}
