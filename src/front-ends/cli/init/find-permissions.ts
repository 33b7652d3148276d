// Collects the permissions for the RBAC file, and warns if they are guessed or cannot be granted by a Role.

import { NAMESPACE, type Permission } from '../../../base/kube/objects.ts';
import { formatNameList } from '../../../base/util/name-suggestions.ts';
import { ok } from '../../../base/util/units.ts';
import type { NeededPermissions } from '../../../preflight/permissions/needed-permissions.ts';
import { listAllReleasePermissions, type PermissionsInput } from '../../../releases/commands/permissions.ts';
import type { ReleaseSource, ResultOrFindings } from '../../../releases/whole-release/manifests.ts';
import { createObjectRefResolver } from '../../../releases/whole-release/manifests.ts';
import type { CliContext } from '../subcommand.ts';

/** If the chart does not render here, for example without the workflow's secrets, the installed revision stands in. */
const loadSourceForPermissions = async (
  { run }: CliContext,
  { files, namespace }: PermissionsInput,
): Promise<ResultOrFindings<ReleaseSource>> => {
  const source = await files.loadSource(namespace);
  if (source.ok) {
    // The hooks that Helm runs itself need permissions too.
    const { migrations, chart } = source.value;
    return ok({ ...source.value, migrations: [...migrations, ...(chart?.hooks ?? [])] });
  }
  const why = source.problem[0]?.message;
  const helm = files.getHelmClient(namespace);
  if (helm?.ok) {
    const history = await helm.value.readHistory();
    const live = history.ok ? history.value.findLast(({ wasLive }) => wasLive) : undefined;
    const revision = live && (await files.readRevision(helm.value, live.number));
    if (revision?.ok) {
      run.log.warning(`${why}. The Role covers the installed release instead, without its hooks`);
      return ok({ digest: '', objects: revision.value.objects, migrations: [] });
    }
  }
  run.log.warning(`${why}. The kinds in the Role are therefore a guess. \`rbac\` prints it again`);
  return source;
};

/** A Role covers no cluster-scoped object except its own Namespace, which many kustomizations list. */
const listClusterScopedPermissions = async (
  { run }: CliContext,
  input: PermissionsInput,
  { objects }: ReleaseSource,
): Promise<readonly Permission[]> => {
  const planning = { ...input, wholeRelease: input.files, stable: null, deployments: [], services: [] };
  const locate = await createObjectRefResolver(planning, objects);
  if (!locate.ok) return [];
  const permissions: Permission[] = [];
  const others: string[] = [];
  for (const { kind, name, namespace } of objects.flatMap((object) => locate.value(object) ?? [])) {
    if (kind === NAMESPACE.kind && name === input.namespace)
      permissions.push({
        group: '',
        resource: NAMESPACE.plural,
        resourceName: name,
        verbs: ['get'],
        why: 'compare the Namespace',
      });
    else if (namespace === '') others.push(`${kind}/${name}`);
  }
  if (others.length > 0)
    run.log.warning(`A Role cannot cover ${formatNameList(others)}. Give the workflow a ClusterRole for them`);
  return permissions;
};

/** Joins the inputs of several Deployments into one release, whose watchdogs all read the first Deployment's Lease. */
const joinMembers = (first: PermissionsInput, members: readonly PermissionsInput[]): PermissionsInput => ({
  ...first,
  spec: { ...first.spec, groupDeployments: members.map(({ spec }) => spec.deployment) },
  findMemberSettings: (name) => {
    const member = members.find(({ spec }) => spec.deployment === name);
    return member === undefined ? null : { ...member, adapters: member };
  },
});

/** `members` has one input for each Deployment of the same chart or manifests. */
export const collectPermissions = async (
  cli: CliContext,
  ...members: readonly PermissionsInput[]
): Promise<NeededPermissions> => {
  const [first] = members;
  if (first === undefined) throw new Error('a release has at least one Deployment');
  const input = members.length === 1 ? first : joinMembers(first, members);
  if (input.spec.wholeRelease === undefined) return listAllReleasePermissions(input);
  const source = await loadSourceForPermissions(cli, first);
  const clusterScoped = source.ok ? await listClusterScopedPermissions(cli, first, source.value) : [];
  const needs = await listAllReleasePermissions({
    ...input,
    files: { ...first.files, loadSource: async () => source },
  });
  return { ...needs, permissions: [...needs.permissions, ...clusterScoped] };
};
