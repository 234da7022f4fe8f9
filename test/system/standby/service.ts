/** A source and its standby, with the checks that the tests of their shared service have in common. */
import { readFileSync } from 'node:fs';
import { parse } from 'yaml';
import { admitted } from '../../fixtures/engine/client-files.ts';
import type { Site } from '../runbooks/site.ts';
import { endpointsOf } from './source.ts';

export const CURRENT = /Standby of \S+, \d\.\d s behind\. Contents [\w ]+\.(?! Out of date| Settings not)/;

export function serviceChecks(site: Site) {
  const synod = async (line: string) => (await site.succeeds(`synod ${line}`)).replaceAll(/\s+/g, ' ');
  return {
    synod,
    /** What the cluster's file says about its service. */
    serviceOf: async (name: string) => {
      const { settings, backups, alerts } = parse(await site.succeeds(`synod cluster file ${name}`));
      return { settings, backups, receivers: JSON.stringify(alerts ?? null).replaceAll(name, '') };
    },
    /** A copy of a client's files as they are now. */
    filesOf: async (cluster: string, user: string) => {
      const { tls } = await site.useAccess(`synod cluster access ${cluster} --user ${user}`);
      const read = (path: string) => readFileSync(path, 'utf8');
      return { ca: read(tls.ca), cert: read(tls.cert), key: read(tls.key) };
    },
    admits: async (cluster: string, files: Record<'ca' | 'cert' | 'key', string>) =>
      (await admitted({ endpoints: await endpointsOf(site, cluster), ...files })).every(Boolean),
    /** Opens a console that has the exported key of `orders`, and adopts the cluster on `host`. */
    openColleague: async (host: string, hosts = [host]) => {
      await site.succeeds(
        'rm -f orders.keys; echo a long passphrase | synod cluster export-keys orders --out orders.keys --passphrase-stdin',
      );
      await site.openNewConsole();
      await site.succeeds('echo a long passphrase | synod cluster import-keys orders.keys --passphrase-stdin');
      await site.addHosts(hosts);
      await synod(`cluster adopt --host ${host} --yes`);
    },
  };
}
