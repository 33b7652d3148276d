import { toSafeSingleLine } from '../../report/escape.ts';
import { describeGitHubProblem, type GitHubClient } from './client.ts';
import { getJsonNumber, getJsonString } from './json.ts';

export type RepositoryAccess =
  | { readonly kind: 'may' }
  | { readonly kind: 'may-not'; readonly role: string }
  /** The user's access could not be verified, which counts as denied. */
  | { readonly kind: 'unknown'; readonly why: string; readonly isRateLimited?: true };

const WRITE_ROLES = new Set(['admin', 'maintain', 'write']);
const READ_ONLY_ROLES = new Set(['triage', 'read', 'none']);

/**
 * Checks whether a user has write access to the repository. The user id is compared too, because a login can pass to
 * another user after a rename. An event's `author_association` is not used, because it does not indicate permissions.
 *
 * The response's `permission` is the base role, also for custom roles: `maintain` counts as `write`, and `triage` as
 * `read`. See https://docs.github.com/en/rest/collaborators/collaborators#get-repository-permissions-for-a-user
 */
export const fetchRepositoryAccess = async (
  client: GitHubClient,
  repository: { readonly owner: string; readonly name: string },
  person: { readonly login: string; readonly id: number },
): Promise<RepositoryAccess> => {
  const response = await client.call('GET /repos/{owner}/{repo}/collaborators/{username}/permission', {
    owner: repository.owner,
    repo: repository.name,
    username: person.login,
  });
  if (!response.ok && response.problem.kind === 'rate-limited')
    return { kind: 'unknown', why: describeGitHubProblem(response.problem, ''), isRateLimited: true };
  if (!response.ok) {
    return response.problem.kind === 'not-found'
      ? { kind: 'may-not', role: 'none' }
      : { kind: 'unknown', why: response.problem.message };
  }
  const baseRole = getJsonString(response.value, 'permission') ?? 'none';
  const role = getJsonString(response.value, 'role_name') ?? baseRole;
  if (!WRITE_ROLES.has(baseRole) || READ_ONLY_ROLES.has(role))
    return { kind: 'may-not', role: toSafeSingleLine(role, 60) };
  const isSameUser = getJsonNumber(response.value, 'user', 'id') === person.id;
  return isSameUser ? { kind: 'may' } : { kind: 'unknown', why: 'GitHub returned a different user' };
};

/** Returns a clause that explains why the user is denied, or null if the user has write access. */
export const describeMissingWriteAccess = (permission: RepositoryAccess, login: string): string | null => {
  const safeLogin = toSafeSingleLine(login, 60);
  switch (permission.kind) {
    case 'may':
      return null;
    case 'may-not':
      return `${safeLogin} has the role \`${permission.role}\` in this repository, and needs \`write\` or higher`;
    case 'unknown':
      return `could not verify that ${safeLogin} has write access to this repository (${permission.why})`;
  }
};
