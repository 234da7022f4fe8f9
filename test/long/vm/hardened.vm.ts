/** A host as a security team leaves it: SELinux, fapolicyd, and an SSH server with few algorithms. */
import { expect, onTestFinished, test } from 'vitest';
import { serverOfFile, UNIT } from './server.ts';

const server = serverOfFile('security=selinux enforcing=1');

test.for([
  ['PubkeyAcceptedAlgorithms ecdsa-sha2-nistp256,rsa-sha2-512', 'does not accept keys of type ssh-ed25519'],
  ['KexAlgorithms mlkem768x25519-sha256', '--transport openssh'],
])('host check explains why it cannot log in to an sshd with "%s"', async ([line, named]) => {
  const configure = (text = '') =>
    server.sh(`echo '${text}' >/etc/ssh/sshd_config.d/strict.conf; systemctl restart ssh`);
  await configure(line);
  onTestFinished(async () => void (await configure()));
  expect(await server.says('host check db')).toContain(named);
});

test('a node serves under SELinux and fapolicyd after `host check --fix`, and both stay enforcing', async () => {
  // These are the rules that RHEL turns on. A rule for /usr stands in for the list of packages, which would take long to hash.
  await server.sh(`mkdir -p /etc/fapolicyd/rules.d; cd /etc/fapolicyd
    cp /usr/share/fapolicyd/sample-rules/{10,20,21,30,40,41,42,70,72,90,95}-* rules.d
    printf 'allow perm=any all : dir=/usr/\\n' >rules.d/15-debian.rules; sed -i 's/^trust = .*/trust = file/' fapolicyd.conf
    restorecon -R /etc/fapolicyd; cp /usr/bin/true /opt/foreign; systemctl start fapolicyd`);
  const runForeign = () => server.sh('/opt/foreign 2>&1 || true');
  await expect.poll(runForeign).toContain('Operation not permitted');
  const mapCode = "python3 -c 'import mmap; mmap.mmap(-1, 1, mmap.MAP_PRIVATE, 7)'";
  await expect(server.sh(mapCode)).rejects.toThrow('Permission denied');

  expect(await server.says('host check db')).toMatch(/SELinux +fail[^]*fapolicyd +fail/);
  for (const check of ['SELinux', 'fapolicyd'])
    expect(await server.says(`host check db --fix ${check} --yes`)).toMatch(new RegExp(`${check} +pass`));
  await expect.poll(runForeign).toContain('Operation not permitted');
  await server.createCluster();
  await server.serves();
  // Otherwise systemd has not heard from the node, and would end it.
  await expect.poll(() => server.sh(`systemctl is-active ${UNIT}`)).toBe('active\n');
  expect(await server.sh('getenforce; systemctl is-active fapolicyd')).toBe('Enforcing\nactive\n');
});

test('a node that SELinux confines still reports the state of its LVM mirror', async () => {
  await server.moveData(`vgcreate vg /dev/nvme0n1; lvcreate -y --type raid1 -m1 --nosync --alloc anywhere -L 600M -n data vg
    mkfs.ext4 -q /dev/vg/data; mount /dev/vg/data /srv/data`);
  await expect
    .poll(() => server.sh('cat /var/lib/synod/n-*/devices.json'))
    .toContain('"detail":"raid1","state":"online"');
});
