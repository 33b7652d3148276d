// Tests the shipped bundle against a real kubelet and real apps. Client pods count the failed requests.
//
//    npm run e2e:node [-- CASE... --serve --build-only --list --logs FOLDER --kubeconfig FILE --registry HOST:PORT]

import { execFileSync, spawn } from 'node:child_process';
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { pinBundleCopy } from '../harness/bundle.ts';
import { listCaseImages, REAL_NODE_CASES, type RealNodeCase, selectCasesByName } from './cases.ts';
import { type ImageName, listImageLayers, PLATFORM_IMAGES } from './images.ts';

/** The local node's registry. It must match env.sh. */
const LOCAL_REGISTRY = 'localhost:5000';

interface Options {
  readonly cases: readonly RealNodeCase[];
  /** True if only the node's binaries and the cases' image layers are built, and no case runs. */
  readonly isBuildOnly: boolean;
  /** True if the node is kept running for a person to use, and no case runs. */
  readonly isServing: boolean;
  readonly logs: string;
  /** An existing cluster to use. If null, the local node is started. */
  readonly cluster: { readonly kubeconfig: string; readonly registry: string } | null;
}

const resolveSiblingFile = (file: string): string => join(import.meta.dirname, file);

const parseCommandLine = (): Options => {
  const [flag, text] = [{ type: 'boolean' }, { type: 'string' }] as const;
  const options = {
    serve: flag,
    'build-only': flag,
    list: flag,
    logs: text,
    kubeconfig: text,
    registry: text,
  };
  const { values, positionals } = parseArgs({ allowPositionals: true, options });
  if (values.list) {
    for (const { name, app, title } of REAL_NODE_CASES) console.log(`${name.padEnd(20)} ${app.padEnd(8)} ${title}`);
    process.exit(0);
  }
  const { kubeconfig = process.env['CANARY_E2E_KUBECONFIG'], registry = process.env['CANARY_E2E_REGISTRY'] } = values;
  if ((kubeconfig === undefined) !== (registry === undefined))
    throw new Error("--kubeconfig and --registry go together: the cluster pulls the suite's images from that registry");
  if (values.serve && (kubeconfig !== undefined || positionals.length > 0))
    throw new Error('--serve starts the local node, and takes neither a cluster nor cases');
  return {
    isServing: values.serve === true,
    cases: positionals.length > 0 ? selectCasesByName(positionals) : REAL_NODE_CASES,
    isBuildOnly: values['build-only'] === true,
    logs: resolve(values.logs ?? fs.mkdtempSync(join(tmpdir(), 'canary-rollout-e2e-node-'))),
    cluster: kubeconfig === undefined || registry === undefined ? null : { kubeconfig: resolve(kubeconfig), registry },
  };
};

const buildAndRunCases = ({ cases, isBuildOnly, isServing, logs, cluster }: Options): void => {
  if (!isBuildOnly) pinBundleCopy();
  const apps: readonly ImageName[] = isServing ? ['podinfo'] : listCaseImages(cases);
  const layers = listImageLayers([...PLATFORM_IMAGES, ...apps]);
  const tools = ['helm'];
  if (cluster === null) tools.push('runtime');
  if (cases.some(({ needsCliImage }) => needsCliImage)) tools.push('buildah');
  execFileSync(resolveSiblingFile('build.sh'), [...tools, ...layers], { stdio: 'inherit' });
  if (isBuildOnly) return;
  const playArgs = [
    resolveSiblingFile(isServing ? 'serve.ts' : 'play.ts'),
    cluster?.registry ?? LOCAL_REGISTRY,
    logs,
    ...cases.map(({ name }) => name),
  ];
  const child =
    cluster === null
      ? spawn(resolveSiblingFile('node.sh'), [process.execPath, ...playArgs], {
          stdio: 'inherit',
          env: { ...process.env, NODE_LOGS: join(logs, 'node') },
        })
      : spawn(process.execPath, playArgs, {
          stdio: 'inherit',
          env: { ...process.env, KUBECONFIG: cluster.kubeconfig },
        });
  for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => child.kill('SIGTERM'));
  child.on('exit', (code) => {
    process.exitCode = code ?? 1;
  });
};

try {
  buildAndRunCases(parseCommandLine());
} catch (error) {
  console.error(error instanceof Error ? error.message : error);
  process.exit(1);
}
