// Shows a report in a browser, with GitHub's Markdown styles and the real Mermaid.
import { fileURLToPath } from 'node:url';
import { micromark } from 'micromark';
import { gfmTable, gfmTableHtml } from 'micromark-extension-gfm-table';
import type { Page } from 'playwright-core';
import { MERMAID_PATH } from './mermaid.ts';

/** About the width of a pull request comment on a desktop. */
export const COMMENT_VIEWPORT = { width: 840, height: 100 };

const DRAW_CHARTS_SCRIPT = `(async () => {
  mermaid.initialize({ startOnLoad: false, theme: matchMedia('(prefers-color-scheme: dark)').matches ? 'dark' : 'default' });
  for (const [index, code] of document.querySelectorAll('code.language-mermaid').entries())
    code.parentElement.outerHTML = (await mermaid.render('chart' + index, code.textContent)).svg;
})()`;

export const showMarkdown = async (page: Page, markdown: string, mermaidPath = MERMAID_PATH): Promise<void> => {
  const html = micromark(markdown, {
    allowDangerousHtml: true,
    extensions: [gfmTable()],
    htmlExtensions: [gfmTableHtml()],
  });
  await page.goto('about:blank');
  await page.setContent(
    `<!doctype html><meta charset="utf-8"><body class="markdown-body" style="font-size:14px;padding:16px">${html}`,
  );
  await page.addStyleTag({ path: fileURLToPath(import.meta.resolve('github-markdown-css/github-markdown.css')) });
  await page.addScriptTag({ path: mermaidPath });
  await page.evaluate(DRAW_CHARTS_SCRIPT);
};
