/** Reads the network cards, and the legs of bonds that are in use (Documentation/networking/bonding.rst). */
import { existsSync } from 'node:fs';
import type { Card } from '../../../shared/contract/host/devices.ts';
import { inTurn, type KernelRoots, kernelNames, kernelText } from '../../metrics/kernel-files.ts';

const IFF_UP = 1;
const MOST_CARDS = 64;
/** Bits of an LACP port state (include/uapi/linux/if_bonding.h). */
const LACP_SYNCHRONIZED = 0x08;
const LACP_DEFAULTED = 0x40;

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
    const card = { name, bond, speed, bestSpeed: speed, errors };
    if (isUp && bond && (await isOutsideAggregator(name, bond, read)))
      return { ...card, link: 'down', isOutsideAggregator: true };
    return { ...card, link: isUp ? 'up' : 'down' };
  });
}

async function isOutsideAggregator(
  leg: string,
  bond: string,
  read: (path: string) => Promise<string>,
): Promise<boolean> {
  // The file is empty unless the bond's mode is 802.3ad.
  const active = await read(`${bond}/bonding/ad_aggregator`);
  if (active === '') return false;
  const [own, actor, partner] = await inTurn(
    ['ad_aggregator_id', 'ad_actor_oper_port_state', 'ad_partner_oper_port_state'],
    (file) => read(`${leg}/bonding_slave/${file}`),
  );
  if (own && own !== active) return true;
  // If the switch does not speak LACP, the bond still uses one leg, whose partner state is only a default.
  if (!partner || Number(actor) & LACP_DEFAULTED) return false;
  return (Number(partner) & LACP_SYNCHRONIZED) === 0;
}
