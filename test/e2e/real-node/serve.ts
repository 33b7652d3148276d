// Keeps the node running for a person to use. run.ts starts it inside the node's network as `serve.ts REGISTRY FOLDER`.
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import { dirname, join } from 'node:path';
import { BIN } from '../stack/settings.ts';
import { installPlatform, PLATFORM_NAMESPACE, runClusterKubectl } from './cluster.ts';
import { PLATFORM_IMAGES, pushImages } from './images.ts';
import { pushPodinfoChart } from './podinfo.ts';
import { HELM_FOLDER } from './shell.ts';

const ROOT = join(import.meta.dirname, '../../..');

const quoteShellWord = (word: string): string => `'${word.replaceAll("'", "'\\''")}'`;

/** Writes a script that runs Bash in the node's network, with a home of its own and the admin's kubeconfig. */
const writeShellScript = (file: string, home: string): void => {
  const folders = [join(home, '.local/bin'), BIN, HELM_FOLDER, dirname(process.execPath), '/usr/bin', '/bin'];
  const variables = [
    `HOME=${home}`,
    `PATH=${folders.join(':')}`,
    `KUBECONFIG=${process.env['KUBECONFIG']}`,
    `npm_config_prefix=${join(home, '.local')}`,
    'npm_config_offline=true',
    'USER=dev',
    'LANG=C.UTF-8',
  ];
  const script = `#!/bin/sh
cd ${quoteShellWord(home)} || exit
exec nsenter --target ${process.pid} --net env -i TERM="$TERM" ${variables.map(quoteShellWord).join(' ')} bash "$@"
`;
  fs.writeFileSync(file, script, { mode: 0o755 });
};

const serveNode = async ([registry = '', folder = '']: readonly string[]): Promise<void> => {
  const [home, shell] = [join(folder, 'home'), join(folder, 'shell')];
  fs.mkdirSync(home, { recursive: true });
  await installPlatform(await pushImages(registry, [...PLATFORM_IMAGES, 'podinfo']));
  const chart = await pushPodinfoChart(registry);
  const tarball = execFileSync('npm', ['pack', '--silent', ROOT], { cwd: home, encoding: 'utf8' }).trim();
  const address = await runClusterKubectl([
    '-n',
    PLATFORM_NAMESPACE,
    'get',
    'service/traefik',
    '-o=jsonpath={.spec.clusterIP}',
  ]);
  writeShellScript(shell, home);
  console.log(`
The node runs until Ctrl-C, or \`kill ${process.pid}\`.

Shell:       ${shell} [-c COMMAND], once for each terminal
CLI:         npm install -g ~/${tarball}
Chart:       helm pull ${chart} --version 6.9.2 --untar
Images:      ghcr.io/stefanprodan/podinfo:6.9.0, 6.9.1 and 6.9.2
Gateway:     ${PLATFORM_NAMESPACE}/web (Traefik), at http://${address}
Prometheus:  service://${PLATFORM_NAMESPACE}/prometheus:9090`);
  // A signal handler alone does not keep Node running.
  const keepAlive = setInterval(() => undefined, 60_000);
  for (const signal of ['SIGINT', 'SIGTERM'] as const)
    process.on(signal, () => {
      fs.rmSync(shell, { force: true });
      clearInterval(keepAlive);
    });
};

await serveNode(process.argv.slice(2));
