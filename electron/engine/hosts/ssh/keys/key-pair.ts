/** Creates SSH keys. */
import ssh2 from 'ssh2';

/** Creates an Ed25519 key pair in OpenSSH's format. */
export function generateSshKeyPair(comment = ''): { private: string; public: string } {
  return ssh2.utils.generateKeyPairSync('ed25519', { comment });
}
