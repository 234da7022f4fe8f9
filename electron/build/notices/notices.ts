/** The licence notices shipped with Synod: for bundled packages, and for components that no bundler sees. */
import { globSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { HOST_RUNTIME_VERSION } from '../../engine/state/computer/host-runtime.ts';
import type { LicenceNotice, LicenceNotices } from '../../shared/notices.ts';
import { copyrightComments, packageJsonPathOf, packageLicenceNotices, readLicenceText } from './packages.ts';

/** A copy of the runtime's LICENSE, because npm installs the runtime only on Linux. */
export const NODEJS_LICENCE_PATH = join(import.meta.dirname, `node-${HOST_RUNTIME_VERSION}.txt`);

export function collectLicenceNotices(bundled: readonly string[], root: string, version: string): LicenceNotices {
  return {
    own: { name: 'Synod', version, licence: 'Apache-2.0', text: readLicenceText(join(root, 'LICENSE')) },
    others: [
      electronNotice(root),
      {
        name: 'Node.js',
        version: HOST_RUNTIME_VERSION,
        licence: 'MIT and others',
        text: readLicenceText(NODEJS_LICENCE_PATH),
      },
      protocolNotice(root),
      ...packageLicenceNotices(bundled, root),
    ],
  };
}

/** Without a version: a package can be built with another Electron than npm's. */
function electronNotice(root: string): LicenceNotice {
  const text = [
    'Only the desktop packages contain Electron. The licences of Chromium and of its',
    'parts are in LICENSES.chromium.html beside the program; on a Mac, in',
    'Synod.app/Contents/Resources.',
    '',
    readLicenceText(join(dirname(packageJsonPathOf('electron', root)), 'LICENSE')),
  ].join('\n');
  return { name: 'Electron and Chromium', licence: 'MIT and others', text };
}

/** The code that is generated from these files has lost their comments. */
function protocolNotice(root: string): LicenceNotice {
  const files = globSync('cluster-node/shared/contract/etcd/proto/*.proto', { cwd: root }).map((file) =>
    join(root, file),
  );
  const text = copyrightComments(files.sort()).join('\n\n');
  return { name: 'Protocol files of etcd and gRPC', licence: 'Apache-2.0', text };
}

export function formatLicenceNotices({ own, others }: LicenceNotices): string {
  const rule = '='.repeat(80);
  const sections = [own, ...others].map(({ name, version, licence, text }) =>
    [rule, version === undefined ? name : `${name} ${version}`, `Licence: ${licence}`, rule, '', text].join('\n'),
  );
  return `The licence of Synod, and those of the software and fonts that come with it.\n\n${sections.join('\n\n')}\n`;
}
