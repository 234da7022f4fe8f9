/** Notices changes of the host's mounts, addresses and routes, which nothing logs. */
import { closeSync, openSync, readSync } from 'node:fs';
import * as z from 'zod';
import { jsonCodec, StateFile } from '../../storage/state-file.ts';
import { isReadOnlyMount, parseMounts } from '../metrics/proc.ts';
import type { FlightRecorder } from '../recorder/recorder.ts';

/** One poll takes about 0.5 ms of CPU time, and an idle node uses about 500 ms a minute. */
const POLL_MS = 10_000;
/** A larger table is read less often, so that the cost stays the same. */
const BYTES_PER_POLL = 16 * 1024;
/** A router's table of routes can be far larger. */
const MAX_TABLE_BYTES = 1 << 20;
/** Logins, containers and snaps mount these all the time. */
const ROUTINE_PATHS = /^\/(proc|sys|dev|snap|run\/[^/]+|var\/lib\/(docker|containerd|containers|kubelet))(\/|$)/;
const ROUTINE_FILE_SYSTEMS = new Set(['overlay', 'nsfs', 'squashfs', 'autofs']);
/** The node's sandbox hides or adds these mounts when it starts, so two runs cannot compare them. */
const SANDBOX_MOUNTS = /^\/(home|root|tmp|var\/tmp)[/ ]|\/synod[/ ]/;
const TEMPORARY_ADDRESS_FLAG = 1;
/** About 120 routes. Programs, not people, maintain larger tables. */
const MAX_ROUTES_BYTES = 16 * 1024;
/** Container networks add a route to such a device for each container. */
const CONTAINER_DEVICES = /^(veth|cali|lxc[\da-f]|eni|azv)/;
/** The kernel's own IPv6 routes: local, cached and anycast. */
const AUTOMATIC_ROUTE_FLAGS = 0x8110_0000;

/** Each table's entries, by its file. */
const entriesSchema = z.record(z.string(), z.array(z.string()));
type Entries = z.infer<typeof entriesSchema>;

interface KernelTable {
  readonly file: string;
  readonly kind: 'mount' | 'address' | 'route';
  /** A larger table is not observed. Default: `MAX_TABLE_BYTES`. */
  readonly maxBytes?: number;
  readonly parse: (text: string) => string[];
  readonly describe: (entry: string, isNew: boolean) => string;
}

const describeAddress = (address: string, isNew: boolean) =>
  `the address ${address} was ${isNew ? 'added' : 'removed'}`;

const routeTable = (file: string, parse: KernelTable['parse']): KernelTable => ({
  file,
  kind: 'route',
  maxBytes: MAX_ROUTES_BYTES,
  parse,
  describe: (route, isNew) => `the route ${route} was ${isNew ? 'added' : 'removed'}`,
});

/** `os.networkInterfaces` needs netlink, which the node's sandbox forbids. The host's mounts propagate into the sandbox. */
const tables: readonly KernelTable[] = [
  {
    file: 'self/mountinfo',
    kind: 'mount',
    parse: mountsIn,
    describe: (mount, isNew) => `the mount ${mount} ${isNew ? 'appeared' : 'disappeared'}`,
  },
  { file: 'net/fib_trie', kind: 'address', parse: ipv4AddressesIn, describe: describeAddress },
  { file: 'net/if_inet6', kind: 'address', parse: ipv6AddressesIn, describe: describeAddress },
  routeTable('net/route', ipv4RoutesIn),
  routeTable('net/ipv6_route', ipv6RoutesIn),
];

export class KernelTableMonitor {
  readonly #recorder: Pick<FlightRecorder, 'change'>;
  readonly #proc: string;
  readonly #buffer = Buffer.allocUnsafeSlow(MAX_TABLE_BYTES);
  readonly #seen = new Map<KernelTable, { readonly bytes: Buffer; atMs: number }>();
  readonly #file: StateFile<Entries>;
  readonly #entries: Entries;
  #dueAtMs = 0;

  /** `keptPath` keeps the entries for the next run, which records what has changed in between. */
  constructor(recorder: Pick<FlightRecorder, 'change'>, keptPath: string, proc = '/proc') {
    this.#file = new StateFile(keptPath, jsonCodec(entriesSchema));
    this.#entries = this.#file.readSync() ?? {};
    this.#recorder = recorder;
    this.#proc = proc;
  }

  /** Call this about once a second. `nowMs` is monotonic. */
  poll(nowMs: number): void {
    if (nowMs < this.#dueAtMs) return;
    let readBytes = 0;
    for (const table of tables) {
      const { file, maxBytes = MAX_TABLE_BYTES } = table;
      const bytes = this.#read(file, maxBytes);
      readBytes += bytes?.length ?? 0;
      if (bytes !== null && bytes.length < maxBytes) this.#compare(table, bytes, nowMs);
    }
    this.#dueAtMs = nowMs + POLL_MS * Math.max(1, readBytes / BYTES_PER_POLL);
  }

  #compare(table: KernelTable, bytes: Buffer, nowMs: number): void {
    const seen = this.#seen.get(table);
    if (seen?.bytes.equals(bytes)) {
      seen.atMs = nowMs;
      return;
    }
    this.#seen.set(table, { bytes: Buffer.from(bytes), atMs: nowMs });
    const { file, kind } = table;
    const [before, after] = [this.#entries[file], new Set(table.parse(String(bytes)))];
    const changed = new Set(before ?? after).symmetricDifference(after);
    for (const entry of changed) {
      if (seen !== undefined) {
        const withinMs = Math.round(nowMs - seen.atMs);
        this.#recorder.change({ kind, text: table.describe(entry, after.has(entry)), withinMs }, withinMs);
      } else if (!SANDBOX_MOUNTS.test(entry)) {
        const state = after.has(entry) ? 'new' : 'gone';
        this.#recorder.change({ kind, text: `the ${kind} ${entry} was ${state} when the node started` });
      }
    }
    if (before !== undefined && changed.size === 0) return;
    this.#entries[file] = [...after];
    // A disk that rejects writes has its own alarm.
    this.#file.write(this.#entries).catch(() => undefined);
  }

  /** The kernel answers from memory. The next read overwrites the result. null: there is no such table. */
  #read(file: string, maxBytes: number): Buffer | null {
    let descriptor: number | undefined;
    try {
      descriptor = openSync(`${this.#proc}/${file}`, 'r');
      for (let length = 0; ;) {
        const count = readSync(descriptor, this.#buffer, length, maxBytes - length, null);
        if (count === 0) return this.#buffer.subarray(0, length);
        length += count;
      }
    } catch {
      return null;
    } finally {
      if (descriptor !== undefined) closeSync(descriptor);
    }
  }
}

/** The source of a network file system is left out, because it may contain a login. */
function mountsIn(mountinfo: string): string[] {
  return parseMounts(mountinfo)
    .filter(({ mountPoint, fileSystem }) => !ROUTINE_PATHS.test(mountPoint) && !ROUTINE_FILE_SYSTEMS.has(fileSystem))
    .map((mount) => {
      const device = mount.source.startsWith('/dev/') ? ` on ${mount.source}` : '';
      // The first option is the mount's own "ro" or "rw", which the node's sandbox sets.
      const isReadOnly = isReadOnlyMount({ ...mount, options: mount.options.slice(1) });
      return `${mount.mountPoint} (${mount.fileSystem}${device}${isReadOnly ? ', read-only' : ''})`;
    });
}

function ipv4AddressesIn(fibTrie: string): string[] {
  return fibTrie.split('|-- ').flatMap((leaf) => (leaf.includes('/32 host LOCAL') ? leaf.split('\n', 1) : []));
}

/** Only lasting addresses with global scope. */
function ipv6AddressesIn(table: string): string[] {
  return [...table.matchAll(/^([\da-f]{32}) \w+ \w+ 00 (\w+) /gm)].flatMap(([, digits = '', flags = '']) =>
    Number.parseInt(flags, 16) & TEMPORARY_ADDRESS_FLAG ? [] : ipv6Of(digits),
  );
}

const ipv6Of = (digits: string) => new URL(`http://[${digits.replace(/.{4}(?!$)/g, '$&:')}]`).hostname.slice(1, -1);
/** The kernel prints the address as a little-endian number. */
const ipv4Of = (digits: string) => Buffer.from(digits, 'hex').reverse().join('.');

function routeOf(target: string, gateway: string, device: string): string[] {
  if (CONTAINER_DEVICES.test(device)) return [];
  const via = gateway === '0.0.0.0' || gateway === '::' ? '' : ` via ${gateway}`;
  // A route that drops or rejects packets has no real device.
  return [`to ${target}${via} ${device === '*' || device === 'lo' ? '(discarding)' : `on ${device}`}`];
}

/** The main routing table. */
function ipv4RoutesIn(table: string): string[] {
  return [...table.matchAll(/^(\S+)\t([\dA-F]{8})\t([\dA-F]{8})(?:\t\S+){4}\t([\dA-F]{8})/gm)].flatMap(
    ([, device = '', target = '', gateway = '', mask = '']) => {
      const bits = Number.parseInt(mask, 16).toString(2).replaceAll('0', '').length;
      return routeOf(`${ipv4Of(target)}/${bits}`, ipv4Of(gateway), device);
    },
  );
}

/** Omits link-local and multicast routes, and the kernel's last resort, which has the highest metric. */
function ipv6RoutesIn(table: string): string[] {
  return [
    ...table.matchAll(/^(?!fe80|ff)([\da-f]{32}) (\w+) \w+ \w+ ([\da-f]{32}) (?!f{8})\w+ \w+ \w+ (\w+) +(\S+)/gm),
  ].flatMap(([, target = '', bits = '', gateway = '', flags = '', device = '']) =>
    Number.parseInt(flags, 16) & AUTOMATIC_ROUTE_FLAGS || /^0+1$/.test(target)
      ? []
      : routeOf(`${ipv6Of(target)}/${Number.parseInt(bits, 16)}`, ipv6Of(gateway), device),
  );
}
