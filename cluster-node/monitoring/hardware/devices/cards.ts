/** Reads the network cards, and the legs of bonds that are in use (Documentation/networking/bonding.rst). */
import { existsSync } from 'node:fs';
import type { Card } from '../../../shared/contract/host/devices.ts';
import { inTurn, type KernelRoots, kernelNames, kernelText } from '../../metrics/kernel-files.ts';

const IFF_UP = 1;
const MOST_CARDS = 64;

export async function readCards({ sys }: KernelRoots): Promise<Card[]> {
  const read = (path: string) => kernelText(`${sys}/class/net/${path}`);
  const words = async (path: string) => (await read(path)).match(/\S+/g) ?? [];
  const names = kernelNames(`${sys}/class/net`);
  const bondOf = new Map<string, string>();
  for (const bond of names.includes('bonding_masters') ? await words('bonding_masters') : [])
    if (Number(await read(`${bond}/flags`)) & IFF_UP)
      for (const leg of await words(`${bond}/bonding/slaves`)) bondOf.set(leg, bond);
  const cards = names.filter((name) => !bondOf.has(name) && existsSync(`${sys}/class/net/${name}/device`));
  return await inTurn([...bondOf.keys(), ...cards].slice(0, MOST_CARDS), async (name): Promise<Card> => {
    const bond = bondOf.get(name);
    // A bond without monitoring calls each leg up. One that monitors by ARP knows more than the carrier.
    const isUp =
      (await read(`${name}/carrier`)) === '1' && (!bond || (await read(`${name}/bonding_slave/mii_status`)) !== 'down');
    const reported = isUp ? Number(await read(`${name}/speed`)) : 0;
    const speed = reported > 0 ? reported : null;
    const errors =
      Number(await read(`${name}/statistics/rx_errors`)) + Number(await read(`${name}/statistics/tx_errors`));
    return { name, link: isUp ? 'up' : 'down', bond, speed, bestSpeed: speed, errors };
  });
}
