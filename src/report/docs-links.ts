// Turns references to the manual, which messages write as `docs/PAGE.md`, into links in Markdown reports. Each link
// points to that page in the version of the action that is running.
import type { EnvironmentVariables } from '../base/ports/host.ts';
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
 * Matches a `docs/PAGE.md` path in Markdown, so that it can be turned into a link. Code blocks, other inline code and
 * existing links are matched as a whole, so that a path inside them is left alone. Untrusted text cannot fake these,
 * because its backticks and brackets are escaped.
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
