/**
 * `node lab-of-another-user.ts ROOT PORTS`: a lab that comes up and goes down beside others, by whoever runs this. Prints its
 * addresses and what it thinks it has left, PORTS (JSON) taken for its own as well.
 */
import { labDown, labUp } from '../../../electron/engine/hosts/lab/lab.ts';
import { labResidue } from '../../../electron/engine/hosts/lab/residue.ts';
import { labServer } from '../../fixtures/ssh/places.ts';

const [root = '', ports = '[]'] = process.argv.slice(2);
const { hosts } = await labUp({ root, hosts: 2, server: labServer });
await labDown(root);
const residue = await labResidue(root, { hosts, ports: JSON.parse(ports) });
process.stdout.write(JSON.stringify({ hosts: hosts.map(({ address }) => address), residue }));
