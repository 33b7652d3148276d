// Messages refer to a page of the manual as `docs/PAGE.md`. Markdown reports turn that into a link to the running
// version of the action.
import type { EnvironmentVariables } from '../ports/host.ts';
import { toSafeLinkUrl } from './escape.ts';

/**
 * Returns the base URL of the action's files, without a trailing slash. Returns null if it is unknown, as with `uses:
 * ./` or on a laptop.
 * https://docs.github.com/en/actions/reference/workflows-and-actions/variables#default-environment-variables
 */
export const getActionSourceUrl = (environment: EnvironmentVariables): string | null => {
  const { GITHUB_SERVER_URL: server, GITHUB_ACTION_REPOSITORY: repository, GITHUB_ACTION_REF: ref } = environment;
  if (!server || !repository || !ref) return null;
  return toSafeLinkUrl(`${server}/${repository}/blob/${ref.split('/').map(encodeURIComponent).join('/')}`);
};

const DOCS_PATH_PATTERN = String.raw`docs/(?:[a-z0-9-]+/)*[A-Za-z0-9-]+\.md(?:#[a-z][a-z0-9-]*)?`;

/**
 * Also matches code blocks, inline code and links, so that a docs path inside them is skipped. Untrusted text never
 * contains a raw backtick or bracket.
 */
const MARKDOWN_TOKEN_PATTERN = new RegExp(
  [
    '^(?<fence>`{3,})\\w*\\n[\\s\\S]*?\\n\\k<fence>$',
    `\`(?<quoted>${DOCS_PATH_PATTERN})\``,
    '`[^`\\n]*`',
    '<code>.*?</code>',
    String.raw`\[[^\]\n]*\]\([^)\s]*\)`,
    String.raw`(?<![\w./-])(?<bare>${DOCS_PATH_PATTERN})(?![\w/-])`,
  ].join('|'),
  'gm',
);

export const withDocsLinks = (markdown: string, actionUrl: string | null): string => {
  if (actionUrl === null) return markdown;
  return markdown.replace(MARKDOWN_TOKEN_PATTERN, (token, _fence, quotedPath?: string, barePath?: string) => {
    const page = quotedPath ?? barePath;
    return page === undefined ? token : `[${page}](${actionUrl}/${page})`;
  });
};
