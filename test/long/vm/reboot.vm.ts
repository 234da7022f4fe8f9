/** `host reboot` of a real kernel. It needs a quorum beside the host, so the machine is plugged into a lab's switch. */
import { writeFileSync } from 'node:fs';
import { expect, onTestFinished, test } from 'vitest';
import { run } from '../../lab/command.ts';
import { startLab } from '../../lab/lab.ts';
import { serverOfFile } from './server.ts';

const server = serverOfFile();

test('writes continue during `host reboot`, and the rebooted node has all of them afterwards', async () => {
  const lab = await startLab({ hosts: 2 });
  onTestFinished(() => lab.down());
  const [tap, address, [, , enclosure = '']] = [`vm${server.sshPort}`, `10.77.${lab.subnet}.200`, lab.atSwitch];
  await server.monitor(`netdev_add tap,id=lab,ifname=${tap},script=no,downscript=no`);
  await run(['ip', 'link', 'set', tap, 'netns', enclosure]);
  await run(['env', ...lab.atSwitch, 'ip', 'link', 'set', tap, 'master', 'front', 'up']);
  await server.sh(
    `printf '[Match]\\nName=eth3\\n[Network]\\nAddress=${address}/24\\n' >/etc/systemd/network/eth3.network; networkctl reload`,
  );
  await server.monitor('device_add virtio-net-pci,netdev=lab,romfile=');
  await expect.poll(() => server.sh('ip address')).toContain(address);
  await server.synod(`host change db --address ${address} --port 22`);
  for (const { number, address: at, keyPath, fingerprints } of lab.hosts)
    await server.synod(
      `host add lab${number} --address ${at} --user ops --key ${keyPath} --fingerprint ${fingerprints[0]}`,
    );
  // The usual heartbeats alone would keep an emulated node busy.
  const file = {
    name: 'shop',
    place: 'system',
    hosts: ['lab1', 'lab2', 'db'],
    settings: { heartbeat: '1s', 'election-timeout': '10s' },
  };
  writeFileSync(`${server.folder}/shop.yaml`, JSON.stringify(file));
  await server.createCluster('cluster apply --file shop.yaml');
  const bootId = () => server.sh('cat /proc/sys/kernel/random/boot_id');
  const before = await bootId();

  const { endpoints } = server.access;
  server.access = { ...server.access, endpoints: endpoints.filter((one) => !one.includes(address)) };
  let isOver = false;
  const reboot = server.synod('host reboot db --yes').finally(() => (isOver = true));
  const acknowledged: string[] = [];
  const write = (key: string) => server.etcdctl('put', key, 'x').then(() => acknowledged.push(key));
  await Promise.all([
    reboot,
    expect.poll(() => write(`k/${acknowledged.length}`).then(() => isOver), { timeout: 900_000 }).toBe(true),
  ]);

  expect(await bootId()).not.toBe(before);
  expect(acknowledged.length).toBeGreaterThan(5);
  server.access = { ...server.access, endpoints: endpoints.filter((one) => one.includes(address)) };
  expect((await server.etcdctl('get', '--prefix', '--keys-only', 'k/')).match(/\S+/g)).toEqual(acknowledged.toSorted());
});
