import { expect, test } from 'vitest';
import { createCredentialReader } from '../../../../src/adapters/cluster/credentials.ts';

test('does not wait for a killed credential plugin whose child process keeps its output open', async () => {
  // The child keeps the plugin's output open, like a hung program behind a wrapper script. It exits once the test
  // process is gone.
  const childScript = `setInterval(() => process.kill(${process.pid}, 0), 1000)`;
  const script = `
    const child = require('child_process').spawn(process.execPath, ['-e', ${JSON.stringify(childScript)}], { stdio: 'inherit' });
    child.on('spawn', () => process.kill(process.pid, 'SIGTERM'));`;
  const readCredential = createCredentialReader(
    {
      kind: 'exec',
      apiVersion: 'client.authentication.k8s.io/v1',
      command: process.execPath,
      args: ['-e', script],
      env: {},
      cluster: null,
      installHint: '',
      requiresTerminal: false,
    },
    {},
  );

  await expect(readCredential()).rejects.toThrow(/failed \(SIGTERM\)/);
}, 20_000);
