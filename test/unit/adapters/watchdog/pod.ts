import type { KubeObject } from '../../../../src/base/kube/objects.ts';

/** The command, arguments and environment with which the kubelet starts a container. */
export interface ContainerInvocation {
  readonly command: readonly string[];
  readonly script: string;
  readonly args: readonly string[];
  readonly env: Readonly<Record<string, string>>;
}

/**
 * Expands variables as Kubernetes does (k8s.io/kubernetes/third_party/forked/golang/expansion/expand.go). `$(NAME)`
 * becomes the value of a defined variable, `$$` becomes `$`, and everything else is unchanged.
 */
export const expandKubernetesVariables = (text: string, env: Readonly<Record<string, string>>): string =>
  text.replace(/\$(?:\$|\(([^)]*)\))/g, (whole, name: string | undefined) =>
    name === undefined ? '$' : (env[name] ?? whole),
  );

interface Container {
  readonly command: readonly string[];
  readonly args: readonly string[];
  readonly env: readonly { readonly name: string; readonly value: string }[];
}

/** Returns the command, arguments and environment of the Job's only container, as the kubelet would pass them. */
export const resolveContainerInvocation = (job: KubeObject): ContainerInvocation => {
  const spec = job['spec'] as { template: { spec: { containers: readonly [Container] } } };
  const [container] = spec.template.spec.containers;
  const env: Record<string, string> = {};
  for (const { name, value } of container.env) env[name] = expandKubernetesVariables(value, env);
  const command = container.command.map((word) => expandKubernetesVariables(word, env));
  return {
    command,
    script: container.command[2] ?? '',
    args: container.args.map((word) => expandKubernetesVariables(word, env)),
    env,
  };
};
