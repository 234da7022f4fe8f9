/** Lab hosts have no drives, so a script stands in for smartctl. It gives the recorded answers of a real drive, to root only. */
import { readFileSync } from 'node:fs';
import type { LabHost } from '../lab/host.ts';

export const SMARTCTL = '/usr/local/sbin/smartctl';
const text = (path: string) => readFileSync(new URL(path, import.meta.url), 'utf8');

/** Also lets the timer's service read it now. */
export async function showDrive(host: LabHost, { mediaErrors }: { mediaErrors: number }): Promise<void> {
  const answer = text('../../cluster-node/agent/host/captures/smart-nvme.json');
  const input = `#!/bin/sh
[ "$(id -u)" = 0 ] || exit 2
case "$*" in
  *--scan-open) echo '${text('../fixtures/hardware/smart-scan-nvme.json')}' ;;
  */dev/nvme0) echo '${answer.replace('"media_errors": 0', `"media_errors": ${mediaErrors}`)}' ;;
esac
`;
  const read = 'cd /etc/systemd/system && systemctl restart synod_drives-*.service';
  await host.root(`cat > ${SMARTCTL} && chmod 755 ${SMARTCTL} && ${read}`, { input });
}
