import type { GitHubResponse, RouteRequest } from './state.ts';

export const ACTIONS_BOT_LOGIN = 'github-actions[bot]';
export const PERMISSION_PATH = '/repos/{owner}/{repo}/collaborators/{username}/permission';
export const REACTIONS_PATH = '/repos/{owner}/{repo}/issues/comments/{comment_id}/reactions';

export const NOT_FOUND_RESPONSE: GitHubResponse = {
  code: 404,
  body: { message: 'Not Found', documentation_url: 'https://docs.github.com/rest' },
};

/** Hashes a login, so that a user has the same id in every response and event. */
const deriveUserId = (login: string): number =>
  [...login].reduce((sum, character) => (sum * 31 + (character.codePointAt(0) ?? 0)) % 1_000_003, 7);

export const buildGitHubUser = (
  login: string,
): { readonly login: string; readonly id: number; readonly type: 'Bot' | 'User' } => ({
  login,
  id: deriveUserId(login),
  type: login.endsWith('[bot]') ? 'Bot' : 'User',
});

export const toUserBody = (example: unknown, login: string): object => ({
  ...(example as object),
  ...buildGitHubUser(login),
});

/** Maps each repository role to the base role that the API reports as `permission`. */
const PERMISSION_BY_ROLE: Readonly<Record<string, string>> = {
  admin: 'admin',
  maintain: 'write',
  write: 'write',
  triage: 'read',
};

export const getCollaboratorPermission = ({ contract, state, parameters }: RouteRequest): GitHubResponse => {
  const login = parameters[2] ?? '';
  const role = state.roles[login] ?? (state.isPrivate ? 'none' : 'read');
  const example = contract.example(PERMISSION_PATH, 'GET');
  const permission = PERMISSION_BY_ROLE[role] ?? role;
  // The OpenAPI example lacks the `role_name` of its user.
  const user = { ...toUserBody(example['user'], login), role_name: role };
  return { code: 200, body: { permission, role_name: role, user } };
};

/** Responds with 201 for a new reaction, and with 200 if it already exists. */
export const createReaction = ({ contract, state, parameters, body }: RouteRequest): GitHubResponse => {
  const comment = Number(parameters[2]);
  const content = String((body as Record<string, unknown> | null)?.['content']);
  if (!state.comments.some(({ id }) => id === comment)) return NOT_FOUND_RESPONSE;
  const alreadyExists = state.reactions.some(
    (reaction) => reaction.comment === comment && reaction.content === content,
  );
  if (!alreadyExists) state.reactions.push({ comment, content, author: ACTIONS_BOT_LOGIN });
  const example = contract.example(REACTIONS_PATH, 'POST');
  return {
    code: alreadyExists ? 200 : 201,
    body: { ...example, content, user: toUserBody(example['user'], ACTIONS_BOT_LOGIN) },
  };
};
