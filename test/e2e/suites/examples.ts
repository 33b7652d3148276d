import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { promisify } from 'node:util';
import { EXAMPLES_ROOT, type Example, listGrantedRules, readAllExamples } from '../../sandbox/examples/folder.ts';
import { isLeftOutOnOldest } from '../harness/features.ts';
import type { SuiteContext } from '../harness/shop.ts';
import type { E2eSuite } from '../harness/suite.ts';
import { waitForCrds } from '../stack/established.ts';
import { BIN, getManifestsFolder } from '../stack/settings.ts';

const NAMESPACE = 'shop';

const execWithKubeconfig = async (kubeconfig: string, command: string, args: readonly string[]): Promise<string> => {
  const env = { ...process.env, KUBECONFIG: kubeconfig, PATH: `${BIN}${delimiter}${process.env['PATH']}` };
  return (await promisify(execFile)(command, args, { env })).stdout;
};

/**
 * The manifests are applied as a server-side dry run, because the stack lacks their images, Gateways and ingress
 * classes.
 */
const expectExampleAccepted = async (
  { stack, claims }: SuiteContext,
  { name, path, manifests, rbac }: Example,
): Promise<void> => {
  const applyArgs = ['apply', '--validate=strict', '--warnings-as-errors', '-o', 'name', '-f'];
  const rbacOutput = await stack.kubectl([...applyArgs, join(path, 'rbac.yaml')]);
  if (isLeftOutOnOldest(claims, `the manifests of ${name}`, 'preStop.sleep')) return;
  const manifestOutput = await stack.kubectl([...applyArgs, join(path, 'manifests.yaml'), '--dry-run=server']);
  const accepted = `${manifestOutput}\n${rbacOutput}`.split('\n').filter((line) => line !== '');
  const isAllAccepted = accepted.length === manifests.length + rbac.length;
  claims.claim(`${name}: the API server accepts every object`, isAllAccepted, `${accepted.length} objects`);
};

/** Checks the permissions of the kubeconfig that the tutorials store as a secret. */
const expectKubeconfigHasRoles = async ({ stack, claims }: SuiteContext, { name, rbac }: Example): Promise<void> => {
  const kubeconfig = join(stack.folders.run, `kubeconfig-example-${name}`);
  const kubeconfigText = await execWithKubeconfig(stack.kubeconfig, 'sh', [
    join(EXAMPLES_ROOT, 'kubeconfig.sh'),
    NAMESPACE,
  ]);
  writeFileSync(kubeconfig, kubeconfigText, { mode: 0o600 });
  const rules = listGrantedRules(rbac);
  const missing: string[] = [];
  for (const namespace of new Set(rules.flatMap(({ namespaces = [] }) => namespaces))) {
    const canIOutput = await execWithKubeconfig(kubeconfig, 'kubectl', ['auth', 'can-i', '--list', '-n', namespace]);
    const grantedResources = canIOutput.split('\n').map((line) => line.split(' ')[0]);
    const expectedResources = rules
      .filter(({ namespaces }) => namespaces?.includes(namespace))
      .map(({ apiGroups: [group], resources: [resource] }) => [resource, group].filter(Boolean).join('.'));
    missing.push(...expectedResources.filter((resource) => !grantedResources.includes(resource)));
  }
  const measured = missing.length === 0 ? `${rules.length} rules` : missing;
  claims.claim(
    `${name}: the kubeconfig from kubeconfig.sh has the permissions of the example's Roles`,
    missing.length === 0,
    measured,
  );
};

export const examplesSuite: E2eSuite = {
  name: 'examples',
  title: 'a real API server accepts the manifests and RBAC of examples/, and kubeconfig.sh logs in',
  runsAlone: false,
  components: ['meshes'],
  run: async (context) => {
    const { kubectl } = context.stack;
    await kubectl(['apply', '--server-side', '-f', getManifestsFolder('istio')]);
    await waitForCrds(kubectl);
    const items = [NAMESPACE, 'istio-system'].map((name) => ({
      apiVersion: 'v1',
      kind: 'Namespace',
      metadata: { name },
    }));
    await kubectl(['apply', '-f', '-'], JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
    for (const example of readAllExamples()) {
      await expectExampleAccepted(context, example);
      await expectKubeconfigHasRoles(context, example);
    }
  },
};
