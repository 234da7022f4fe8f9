/**
 * Which files of the tree can affect a step of a test run. A step *reaches* the modules that it imports, and the files
 * and directories whose paths its test code contains. A file that no rule knows affects every step.
 */
import { existsSync, readFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import { TEST_PROGRAMS } from '../../fixtures/built.ts';

/** The models, and the code that they describe. */
export const MODELED_PATHS = [
  'test/long/model/',
  'cluster-node/paxos/',
  'electron/engine/changes/generations/recover/pure/',
  'electron/engine/changes/generations/data-folders/pure/',
];

const NODE_SOURCES = ['cluster-node/', 'electron/build/'];
const ENGINE_SOURCES = [...NODE_SOURCES, 'electron/'];
const ALL_SOURCES = [...ENGINE_SOURCES, 'app/', 'docs/runbooks/'];
const STAGES = 'test/run/release/stages.ts';

/** These groups run only the node's program, and the built programs that their code names. Any other group may run the whole build. */
const HEADLESS_GROUPS =
  /^test\/\w+\/(agent|clients|crash|dead-ends|engine|etcd|host-scripts|hosts|http2|node|simulation|ssh|standby)\//;
const NAMES_ENGINE_BUILD = /\b(dist|builtCommand|synodArguments|lightCommand|lightDist|launch\.js)\b/;
const NAMES_CONSOLE_BUILD = /playwright|dist\/app/;

/** Runs or builds the tests, so it affects all of them. The paths in it say nothing about a single test. */
const RUNNER =
  /^test\/(run\/(?!check\.ts|(mentions|release|samples|screenshots)\/)|fixtures\/(built|light|released-bundle|until)\.ts$)/;
const CHECKS_SETTINGS = /^(biome\.json|knip\.json|\.oxlintrc\.json|\.dependency-cruiser\.cjs|\.ci\/run)$/;
const KNOWN_PLACES = /^(app|electron|cluster-node|test|docs)\/|\.md$/;
const MODULE = /\.(tsx?|[cm]?js)$/;
const TEST_FILE = /\.test\.tsx?$/;

const COMMENT_LINE = /^\s*(\/\/|\/\*\*|\* ).*/gm;
const TYPE_IMPORT = /^(import|export) type (\{[^}]*\}|\w+|\* as \w+) from '.*/gm;
const RELATIVE_PATH = /(?<=['"])\.\.?\/[\w./-]+/g;
const ANY_PATH = /[\w.-]*[./][\w./-]*/g;

interface Scope {
  /** The modules at which the step begins. */
  readonly entries: readonly string[];
  /** A directory that the step loads, but does not run. */
  readonly unused?: string;
  /** Further files and directories. Their imports do not count. */
  readonly paths: readonly string[];
}

/** null: every file can affect the step. That includes the checks and the unit tests, some of which read the whole tree. */
function scopeOf(step: string): Scope | null {
  const simulator = { entries: ['test/simulation/main.ts'], paths: [STAGES] };
  if (step === 'seeds fleet') return simulator;
  if (/^seeds( --|$)/.test(step)) return { ...simulator, unused: 'test/simulation/fleet/' };
  if (step === 'model') return { entries: ['test/long/model/main.ts'], paths: [STAGES, ...MODELED_PATHS] };
  if (step === 'comparison')
    return {
      entries: ['test/bench/previous/suite.ts', 'test/bench/peer-etcd.ts'],
      paths: [STAGES, 'test/bench/main.ts', ...ENGINE_SOURCES],
    };
  if (!/^test\/(system|release)\//.test(step)) return null;
  return { entries: [step], paths: HEADLESS_GROUPS.test(step) ? NODE_SOURCES : ALL_SOURCES };
}

function sourcesRunBy(testCode: string): readonly string[] {
  if (NAMES_CONSOLE_BUILD.test(testCode)) return ALL_SOURCES;
  return NAMES_ENGINE_BUILD.test(testCode) ? ENGINE_SOURCES : [];
}

/** CI's part of the system tests runs on every new tree, whatever has changed. */
export const isCoreTest = (step: string) => /^test\/system\/[^/]+\/core\//.test(step);

const affectsAll = (file: string) => RUNNER.test(file) || !(KNOWN_PLACES.test(file) || CHECKS_SETTINGS.test(file));
const isTestCode = (file: string) => file.startsWith('test/') && !RUNNER.test(file);

interface Module {
  readonly reaches: ReadonlySet<string>;
  /** The sources of the built programs that it names, if it is test code. */
  readonly runs: readonly string[];
}

export class StepInputs {
  readonly #folder: string;
  readonly #files: ReadonlySet<string>;
  readonly #affectingAll: readonly string[];
  /** The tests' scripts and data, by the nearest directory that has TypeScript. Its modules may read them by any name. */
  readonly #dataByFolder: ReadonlyMap<string, readonly string[]>;
  readonly #modules = new Map<string, Module>();
  readonly #filesByFolder = new Map<string, string[]>();

  constructor(folder: string, files: readonly string[]) {
    this.#folder = folder;
    this.#files = new Set(files);
    for (const file of files.filter((one) => !TEST_FILE.test(one)))
      for (let parent = posix.dirname(file); parent !== '.'; parent = posix.dirname(parent))
        this.#filesByFolder.getOrInsert(parent, []).push(file);
    const ofTests = files.filter((file) => file.startsWith('test/') && !file.endsWith('.md'));
    const { code = [], data = [] } = Object.groupBy(ofTests, (file) => (/\.tsx?$/.test(file) ? 'code' : 'data'));
    const owners = new Set(['test', ...code.map((file) => posix.dirname(file))]);
    const ownerOf = (path: string): string => (owners.has(path) ? path : ownerOf(posix.dirname(path)));
    this.#dataByFolder = Map.groupBy(data, ownerOf);
    this.#affectingAll = [...files.filter(affectsAll), ...(this.#dataByFolder.get('test') ?? [])];
  }

  /** The files that can affect the step. null: all. */
  of(step: string): Set<string> | null {
    const scope = scopeOf(step);
    if (scope === null) return null;
    const reached = new Set(scope.entries);
    for (const file of reached)
      for (const next of this.#module(file).reaches)
        if (scope.unused === undefined || !next.startsWith(scope.unused)) reached.add(next);
    const testCode = [...reached].filter(isTestCode);
    const paths = new Set([...scope.paths, ...testCode.flatMap((file) => this.#module(file).runs)]);
    const folders = new Set(testCode.map((file) => posix.dirname(file)));
    return new Set([
      ...reached,
      ...this.#affectingAll,
      ...folders.values().flatMap((folder) => this.#dataByFolder.get(folder) ?? []),
      ...paths.values().flatMap((path) => this.#filesAt(path)),
    ]);
  }

  #module(file: string): Module {
    return this.#modules.getOrInsertComputed(file, () => {
      const path = join(this.#folder, file);
      const text = MODULE.test(file) && existsSync(path) ? readFileSync(path, 'utf8') : '';
      const code = text.replace(COMMENT_LINE, '').replace(TYPE_IMPORT, '');
      const testCode = isTestCode(file) ? code : '';
      const written = [...new Set(code.match(testCode === '' ? RELATIVE_PATH : ANY_PATH))];
      const programs = Object.entries(TEST_PROGRAMS).filter(([name]) => testCode.includes(`'${name}'`));
      const paths = written
        .filter((one) => /\w/.test(one))
        // In `${root}/docs`, the path begins with a slash.
        .flatMap((one) => [posix.join(posix.dirname(file), one), one.replace(/^\.?\//, '')])
        // A key such as "app/" is no directory, but `docs/${page}.md` may be any page.
        .filter((one) => this.#files.has(one) || /\/./.test(one) || one === 'docs/');
      const reaches = [...paths, ...programs.map(([, one]) => one)].flatMap((one) => this.#filesAt(one));
      return { reaches: new Set(reaches), runs: sourcesRunBy(testCode) };
    });
  }

  /** The file itself, or the files below the directory without its tests. */
  #filesAt(path: string): readonly string[] {
    return this.#files.has(path) ? [path] : (this.#filesByFolder.get(path.replace(/\/$/, '')) ?? []);
  }
}
