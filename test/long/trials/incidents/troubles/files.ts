/** Troubles of a node's certificates, keys and data. A node reads them when it starts. */
import { X509Certificate } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { hostPaths } from '../../../../../cluster-node/shared/contract/host/host-layout.ts';
import {
  clientApiLeafRequest,
  createCertificateAuthority,
  issueCertificate,
  type KeyPair,
  peerLeafRequest,
} from '../../../../../electron/engine/state/certificates/certificates.ts';
import { CLOCK_FILE, type TestbedNode } from '../testbed.ts';
import { dataDirOf, type Heal, LEAD_MS, type Trouble } from './trouble.ts';

const LEAF_MS = 1826 * 86_400_000;
/** Time for the nodes to start, and to serve for a while. */
const EXPIRES_AFTER_MS = 20_000;

const placeOf = ({ nodeId }: TestbedNode) => hostPaths('system').node(nodeId);

/** Runs the command while the node is stopped. The node need not start afterwards. */
export function restartedWith({ host, unit }: TestbedNode, command: string): Promise<string> {
  return host.root(`set -e; systemctl stop ${unit}; ${command}; sync; systemctl start --no-block ${unit}`);
}

async function install(node: TestbedNode, name: 'peer' | 'client', pair: KeyPair): Promise<void> {
  const { tlsDir } = placeOf(node);
  await node.host.root(`cp -a ${tlsDir} /root/tls; cat > ${tlsDir}/${name}.pem`, { input: pair.certificate });
  await node.host.root(`cat > ${tlsDir}/${name}.key`, { input: pair.key });
  await restartedWith(node, 'true');
}

function reinstall(node: TestbedNode): Heal {
  return () => restartedWith(node, `cp -a /root/tls/. ${placeOf(node).tlsDir}; rm -r /root/tls`);
}

export const fileTroubles = {
  keyUnreadable: {
    cause: 'filesUnusable',
    failsClient: true,
    make: async ({ node }) => {
      const { tlsDir } = placeOf(node);
      await restartedWith(node, `cp -a ${tlsDir} /root/tls; chmod 0 ${tlsDir}/peer.key`);
      return reinstall(node);
    },
  },
  /** Its certificate is of an authority that the others do not know. */
  peerCertificate: {
    cause: 'peerRefused',
    failsClient: true,
    make: async ({ node }) => {
      const foreign = await createCertificateAuthority('c-foreign0', Date.now());
      await install(
        node,
        'peer',
        await issueCertificate(foreign, peerLeafRequest(node.nodeId, node.host.address), Date.now()),
      );
      return reinstall(node);
    },
  },
  /** Its certificate names another node. */
  peerIdentity: {
    cause: 'peerRefused',
    failsClient: true,
    make: async ({ node, testbed }) => {
      await install(
        node,
        'peer',
        await issueCertificate(testbed.authority, peerLeafRequest('n-stranger', node.host.address), Date.now()),
      );
      return reinstall(node);
    },
  },
  /** It comes back with an empty disk. Only its flight record is kept, so that the trouble can be healed unseen. */
  peerData: {
    cause: 'peerRefused',
    failsClient: true,
    make: async ({ node }) => {
      const [data, { birth }] = [dataDirOf(node), placeOf(node)];
      const entries = `find ${data} -mindepth 1 -maxdepth 1 ! -name recorder`;
      await restartedWith(
        node,
        `mkdir ${data}.kept; ${entries} -exec mv -t ${data}.kept {} +; mv ${birth} ${birth}.kept`,
      );
      return () =>
        restartedWith(
          node,
          `${entries} -exec rm -r {} +; mv ${data}.kept/* ${data}; rmdir ${data}.kept; mv ${birth}.kept ${birth}`,
        );
    },
  },
  certificatesExpire: {
    cause: 'certificatesExpired',
    isEverywhere: true,
    failsClient: true,
    prepare: async ({ testbed }) => {
      const endUnixMs = Date.now() + EXPIRES_AFTER_MS;
      const renew = async (node: TestbedNode) => {
        const leaf = clientApiLeafRequest(node.nodeId, node.host.address);
        // The trouble `clockStep` may have left the node's clock ahead.
        await node.host.root(`echo +0 > ${CLOCK_FILE}`);
        await install(node, 'client', await issueCertificate(testbed.authority, leaf, endUnixMs - LEAF_MS));
      };
      await Promise.all(testbed.nodes.map(renew));
      await testbed.witness.served();
      await sleep(endUnixMs - Date.now() - LEAD_MS);
    },
    make: async ({ testbed: { nodes } }) => {
      // The client's connections last that long.
      await sleep(3000);
      // If the advice has replaced the certificates, restarting all nodes would cause a second outage.
      const heal = async (node: TestbedNode) => {
        const { validToDate } = new X509Certificate(await node.host.root(`cat ${placeOf(node).tlsDir}/client.pem`));
        await (validToDate.getTime() > Date.now() ? node.host.root('rm -r /root/tls') : reinstall(node)());
      };
      return () => Promise.all(nodes.map(heal));
    },
  },
} as const satisfies Record<string, Trouble>;
