import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { promisify } from 'node:util';
import { allExamples, EXAMPLES_ROOT, type Example, grantedRules } from '../../sandbox/examples/folder.ts';
import type { Context } from '../harness/shop.ts';
import type { Suite } from '../harness/suite.ts';
import { BIN, manifests } from '../stack/settings.ts';

const NAMESPACE = 'shop';

const run = async (kubeconfig: string, command: string, args: readonly string[]): Promise<string> => {
  const env = { ...process.env, KUBECONFIG: kubeconfig, PATH: `${BIN}${delimiter}${process.env['PATH']}` };
  return (await promisify(execFile)(command, args, { env })).stdout;
};

/** Manifests are a server-side dry run: the stack has no such image, Gateway or ingress class. */
const claimAccepted = async ({ stack, claims }: Context, { name, path, manifests, rbac }: Example): Promise<void> => {
  const apply = ['apply', '--validate=strict', '--warnings-as-errors', '-o', 'name', '-f'];
  const app = await stack.kubectl([...apply, join(path, 'manifests.yaml'), '--dry-run=server']);
  const account = await stack.kubectl([...apply, join(path, 'rbac.yaml')]);
  const accepted = `${app}\n${account}`.split('\n').filter((line) => line !== '');
  const holds = accepted.length === manifests.length + rbac.length;
  claims.claim(`${name}: the API server accepts every object`, holds, `${accepted.length} objects`);
};

/** With the kubeconfig that the tutorials store as a secret. */
const claimGranted = async ({ stack, claims }: Context, { name, rbac }: Example): Promise<void> => {
  const kubeconfig = join(stack.folders.run, `kubeconfig-example-${name}`);
  const printed = await run(stack.kubeconfig, 'sh', [join(EXAMPLES_ROOT, 'kubeconfig.sh'), NAMESPACE]);
  writeFileSync(kubeconfig, printed, { mode: 0o600 });
  const rules = grantedRules(rbac);
  const missing: string[] = [];
  for (const namespace of new Set(rules.flatMap(({ namespaces = [] }) => namespaces))) {
    const listed = await run(kubeconfig, 'kubectl', ['auth', 'can-i', '--list', '-n', namespace]);
    const granted = listed.split('\n').map((line) => line.split(' ')[0]);
    const wanted = rules
      .filter(({ namespaces }) => namespaces?.includes(namespace))
      .map(({ apiGroups: [group], resources: [resource] }) => [resource, group].filter(Boolean).join('.'));
    missing.push(...wanted.filter((resource) => !granted.includes(resource)));
  }
  const measured = missing.length === 0 ? `${rules.length} rules` : missing;
  claims.claim(`${name}: the kubeconfig from kubeconfig.sh has its Roles`, missing.length === 0, measured);
};

export const examples: Suite = {
  name: 'examples',
  title: 'a real API server accepts the manifests and RBAC of examples/, and kubeconfig.sh logs in',
  alone: false,
  components: ['meshes'],
  run: async (context) => {
    const { kubectl } = context.stack;
    await kubectl(['apply', '--server-side', '-f', manifests('istio')]);
    await kubectl(['wait', '--for=condition=Established', '--timeout=60s', '-f', manifests('istio')]);
    const items = [NAMESPACE, 'istio-system'].map((name) => ({
      apiVersion: 'v1',
      kind: 'Namespace',
      metadata: { name },
    }));
    await kubectl(['apply', '-f', '-'], JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
    for (const example of allExamples()) {
      await claimAccepted(context, example);
      await claimGranted(context, example);
    }
  },
};
