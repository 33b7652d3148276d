// Finds the part of the manual that describes one router or metrics vendor, because several share a page.
import { posix } from 'node:path';
import { listRepositoryFiles, readRepositoryFile } from './sources.ts';

export interface DocSection {
  /** The link target, relative to the page's folder. */
  readonly link: string;
  /** The Markdown, with its title as a first-level heading. */
  readonly text: string;
}

const findSectionContaining = (page: string, marker: string): DocSection => {
  const [, ...sections] = readRepositoryFile(page).split(/^(?=## )/m);
  const section = sections.find((text) => text.includes(marker));
  if (section === undefined) throw new Error(`${page} has no section with ${marker.trim()}`);
  const title = section.slice('## '.length, section.indexOf('\n'));
  const anchor = title
    .toLowerCase()
    .replaceAll(/[^\w -]/g, '')
    .replaceAll(' ', '-');
  return { link: `${posix.basename(page)}#${anchor}`, text: section.replaceAll(/^#(?=#)/gm, '') };
};

export const findRouterDocs = (name: string): DocSection => {
  const [ownPage] = listRepositoryFiles(`docs/routers/${name}.md`);
  if (ownPage !== undefined) return { link: `${name}.md`, text: readRepositoryFile(ownPage) };
  return findSectionContaining('docs/routers/other.md', `<!-- generated:router-${name} -->`);
};

export const findVendorDocs = (name: string): DocSection =>
  findSectionContaining('docs/metrics/vendors.md', `  store: ${name}\n`);
