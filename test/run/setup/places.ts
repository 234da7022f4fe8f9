/** Where `npm run test:setup` puts the programs that are not packages of the system. */
import { existsSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { root } from '../../fixtures/built.ts';

export const programsFolder = join(process.env['XDG_CACHE_HOME'] || join(homedir(), '.cache'), 'synod-test');
export const condaFolder = join(programsFolder, 'clients');
/** Holds `etcd`, `etcdctl` and `etcdutl`. */
export const etcdFolder = join(programsFolder, 'etcd-3.5');
/** A recent OpenSSH. It has a folder of its own, so that no other test finds it in $PATH. */
export const openSshFolder = join(programsFolder, 'openssh');
export const condaElectron = join(programsFolder, 'electron');
export const electronPackage = join(root, 'node_modules/electron');

/** The folder of an Electron binary, if there is one. */
export function findElectron(): string | undefined {
  const folders = [process.env['ELECTRON_OVERRIDE_DIST_PATH'], join(electronPackage, 'dist'), condaElectron];
  return folders.find((folder) => folder !== undefined && existsSync(join(folder, 'electron')));
}

/** Program → its package in conda-forge. */
export const condaPackages = {
  'kube-apiserver': 'kubernetes-server=1.34',
  kubeadm: 'kubernetes-node=1.34',
  traefik: 'traefik=3',
};

export const GO_CLIENT = '/usr/share/gocode/src/go.etcd.io/etcd/clientv3';
/** Builds from Debian's sources, without a network. */
export const goSettings = ['GO111MODULE=off', 'GOPATH=/usr/share/gocode', 'CGO_ENABLED=0'];
