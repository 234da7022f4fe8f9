/** Creates SSH keys. */
import ssh2 from 'ssh2';

/**
 * Creates an Ed25519 key pair in OpenSSH's format. ssh2 cannot read about one in 256 of the pairs that it creates
 * ("Malformed OpenSSH private key", seen with 1.17.0). In that case, tries again.
 */
export function generateSshKeyPair(comment = ''): { private: string; public: string } {
  for (;;) {
    const pair = ssh2.utils.generateKeyPairSync('ed25519', { comment });
    if (!(ssh2.utils.parseKey(pair.private) instanceof Error)) return pair;
  }
}
