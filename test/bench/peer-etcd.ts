/** The etcd that the benchmarks compare Synod with: the one of `--etcd PATH`, else 3.6 if it is in the tests' cache, else 3.5. */
import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { etcdFolder } from '../run/setup/places.ts';
import { ETCD } from '../fixtures/etcd/real-etcd.ts';

const NEWEST = join(dirname(etcdFolder), 'etcd-3.6/etcd');

export function peerEtcd(): string {
  return process.env['SYNOD_BENCH_ETCD'] || (existsSync(NEWEST) ? NEWEST : ETCD);
}

/** Such as "etcd 3.6.4". Throws if the program does not run. */
export function peerName(): string {
  const [, version] = /^etcd Version: (\S+)/.exec(execFileSync(peerEtcd(), ['--version'], { encoding: 'utf8' })) ?? [];
  if (version === undefined) throw new Error(`${peerEtcd()} --version does not name a version of etcd`);
  return `etcd ${version}`;
}

/** Applies `--etcd PATH`, and returns the other arguments. */
export function choosePeer(args: readonly string[]): readonly string[] {
  const at = args.indexOf('--etcd');
  const path = args[at + 1];
  if (at === -1 || path === undefined) return args;
  process.env['SYNOD_BENCH_ETCD'] = path;
  return args.toSpliced(at, 2);
}
