/** Notices changes of the node's unit and its drop-ins. It uses inotify, because a restart may follow a change at once. */
import { type FSWatcher, watch } from 'node:fs';
import { readdir, readFile, stat, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import * as z from 'zod';
import { tryParseJson } from '../../shared/contract/common/parse-json.ts';
import type { NodeSystemdUnit } from '../../shared/contract/host/host-layout.ts';
import { dropInChangeOf, dropInFolderNamesOf, fileChangeOf } from '../../shared/formats/unit-files.ts';
import type { FlightRecorder } from '../recorder/recorder.ts';

/** A file is created before it is written. */
const SETTLE_MS = 50;

/** Each file's ctime, by its path. */
const fingerprintSchema = z.record(z.string(), z.number());
type Fingerprint = z.infer<typeof fingerprintSchema>;

interface UnitMonitorDeps {
  readonly recorder: Pick<FlightRecorder, 'change'>;
  readonly unit: NodeSystemdUnit;
  /** See `unitFoldersOf`. */
  readonly folders: readonly string[];
  /** Keeps the fingerprint for the next run. */
  readonly keptPath: string;
}

export class UnitFileMonitor {
  readonly #deps: UnitMonitorDeps;
  readonly #dropInFolders: readonly string[];
  #watchers: FSWatcher[] = [];
  #known: Fingerprint | null = null;
  #timer: NodeJS.Timeout | undefined;
  #checked: Promise<void> = Promise.resolve();

  constructor(deps: UnitMonitorDeps) {
    this.#deps = deps;
    this.#dropInFolders = deps.folders.flatMap((folder) =>
      dropInFolderNamesOf(deps.unit).map((name) => join(folder, name)),
    );
  }

  /** Records what differs from the last check, which may be that of the previous run, and keeps watching. Never rejects. */
  check(): Promise<void> {
    this.#checked = this.#checked.then(() => this.#compare()).catch(() => undefined);
    return this.#checked;
  }

  close(): void {
    clearTimeout(this.#timer);
    for (const watcher of this.#watchers) watcher.close();
  }

  async #compare(): Promise<void> {
    const { recorder, unit, keptPath } = this.#deps;
    const isFirst = this.#known === null;
    this.#watch();
    const now = await this.#fingerprint();
    const kept = this.#known ?? tryParseJson(fingerprintSchema, await readFile(keptPath, 'utf8').catch(() => ''));
    const before = kept ?? now;
    this.#known = now;
    for (const [path, changedAtUnixMs] of Object.entries(now)) {
      if (before[path] === changedAtUnixMs) continue;
      const content = await readFile(path, 'utf8').catch(() => '');
      const change = path === unit.path ? fileChangeOf(path) : dropInChangeOf(path, content);
      recorder.change(change, Math.max(0, Math.round(Date.now() - changedAtUnixMs)));
    }
    for (const path of Object.keys(before).filter((one) => !(one in now))) {
      const what = `${path === unit.path ? 'the unit' : 'the drop-in'} ${path}`;
      recorder.change({ kind: 'dropIn', text: `${what} was ${isFirst ? 'gone when the node started' : 'removed'}` });
    }
    if (JSON.stringify(kept) !== JSON.stringify(now)) await writeFile(keptPath, JSON.stringify(now));
  }

  /** A folder that is missing is noticed by its parent's watcher when it is created. */
  #watch(): void {
    const { folders, unit } = this.#deps;
    const wanted = new Set([unit.path, ...folders, ...this.#dropInFolders]);
    const old = this.#watchers;
    this.#watchers = [...new Set([...folders.map((one) => dirname(one)), ...folders, ...this.#dropInFolders])].flatMap(
      (folder) => {
        const onEvent = (_: unknown, name: string | null) => {
          if (!wanted.has(join(folder, name ?? '')) && !isDropIn(name ?? '')) return;
          clearTimeout(this.#timer);
          this.#timer = setTimeout(() => void this.check(), SETTLE_MS).unref();
        };
        try {
          return watch(folder, { persistent: false }, onEvent).on('error', () => undefined);
        } catch {
          return [];
        }
      },
    );
    for (const watcher of old) watcher.close();
  }

  async #fingerprint(): Promise<Fingerprint> {
    const paths = [this.#deps.unit.path];
    for (const folder of this.#dropInFolders)
      paths.push(...(await readdir(folder).catch(() => [])).filter(isDropIn).map((name) => join(folder, name)));
    const found: Fingerprint = {};
    for (const path of paths) {
      const stats = await stat(path).catch(() => null);
      if (stats?.isFile()) found[path] = stats.ctimeMs;
    }
    return found;
  }
}

const isDropIn = (name: string) => name.endsWith('.conf') && !name.startsWith('.');
