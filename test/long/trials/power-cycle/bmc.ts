/** OpenIPMI's `ipmi_sim` as the BMC of a lab host. It listens on loopback inside another lab host, and ends with the lab. */
import { spawn } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { until } from '../../../fixtures/until.ts';
import type { LabHost } from '../../../lab/host.ts';

const PASSWORD = 'test-only';

export class Bmc {
  /** What it has done to its host. */
  readonly switched: { power: 'off' | 'on'; atUnixMs: number }[] = [];
  readonly host: LabHost;
  readonly #folder: string;
  #wire: Promise<void> | null = null;

  constructor(host: LabHost, folder: string) {
    this.host = host;
    this.#folder = join(folder, host.name);
  }

  /** `admin` then reaches it as HOST-bmc, and its user ops has the password in ~/.ipmi. */
  async start(admin: LabHost): Promise<void> {
    const address = `127.0.6.${this.host.number}`;
    const name = `${this.host.name}-bmc`;
    mkdirSync(this.#folder);
    const put = (file: string, ...lines: string[]) => {
      writeFileSync(join(this.#folder, file), `${lines.join('\n')}\n`, { mode: 0o700 });
      return join(this.#folder, file);
    };
    const power = put('power', '1');
    // ipmi_sim answers nobody while this script runs, so the script only notes what is wanted.
    const chassis = put(
      'chassis',
      '#!/bin/sh',
      `case "$1 $2" in 'get power') echo "power:$(cat ${power})" ;; 'set power') echo "$3" >${power} ;; esac`,
    );
    const lan = put(
      'lan.conf',
      'name "bmc"\nset_working_mc 0x20',
      `startlan 1\naddr ${address} 623\npriv_limit admin\nallowed_auths_admin md5\nguid ${'1'.repeat(32)}\nendlan`,
      `chassis_control "${chassis}"`,
      `user 2 true "admin" "${PASSWORD}" admin 10 md5`,
    );
    const board = put(
      'bmc.emu',
      'mc_setbmc 0x20',
      'mc_add 0x20 0 no-device-sdrs 0x23 9 8 0x9f 0x1291 0xf02',
      'mc_enable 0x20',
    );
    const [program, ...words] = await admin.inNetwork(['ipmi_sim', '-n', '-c', lan, '-f', board, '-s', this.#folder]);
    spawn(program, words, { stdio: 'ignore' }).unref();
    await admin.root(`echo '${address} ${name}' >>/etc/hosts; echo ${PASSWORD} >~ops/.ipmi`);
    await until(
      name,
      () => admin.root(`ipmitool -I lanplus -C 3 -H ${name} -U admin -f ~ops/.ipmi power status`),
      60_000,
    );
    this.#wire = this.#follow(power);
  }

  async #follow(file: string): Promise<void> {
    do {
      await sleep(20);
      const isOff = this.switched.at(-1)?.power === 'off';
      if (readFileSync(file, 'utf8') !== (isOff ? '1\n' : '0\n')) continue;
      this.switched.push({ power: isOff ? 'on' : 'off', atUnixMs: Date.now() });
      await (isOff ? this.host.boot() : this.host.cut());
    } while (this.#wire !== null);
  }

  async stop(): Promise<void> {
    const wire = this.#wire;
    this.#wire = null;
    await wire;
  }
}
