// @ts-check
// Copies the pages and their pictures into a folder for docfx, adapts their links, and writes the navigation.
// Arguments: that folder, the repository's address, and the ref that links to source files show.
import fs from "node:fs";
import { posix as path } from "node:path";
import process from "node:process";

/** @typedef {{ name: string, href?: string, items?: Entry[] }} Entry An entry of the navigation. */

const [work, repository, ref] = process.argv.slice(2);
process.chdir(`${import.meta.dirname}/..`);

const manualIndex = "docs/README.md";
const samples = "samples/README.md";
const changelog = "CHANGELOG.md";
const docs = fs.readdirSync("docs", { recursive: true, encoding: "utf8" }).filter((file) => file.endsWith(".md")).sort()
  .map((file) => `docs/${file}`);
const contributorPages = ["CONTRIBUTING.md", "docs/ARCHITECTURE.md", ...docs.filter((page) => page.startsWith("docs/development/"))];
const manualPages = [...docs.filter((page) => page !== manualIndex && !contributorPages.includes(page)), changelog, samples];
const pages = ["README.md", manualIndex, ...manualPages, ...contributorPages];

// Matches a block of code, a span of code, or the target of a link. Text inside code is no link, even if it looks like one.
const codeOrLink = /^ *(?<fence>`{3,})[^]*?^ *\k<fence>|(?<ticks>`+)[^]*?\k<ticks>|\]\((?<target>[^)\s]+)\)/gm;

/** @param {string} message */
function fail(message) {
  console.error(message);
  process.exitCode = 1;
}

/** @param {string} page */
function read(page) {
  return fs.readFileSync(page, "utf8");
}

/**
 * The path of a page on the site. Each entry of the top bar has its own folder, because docfx highlights an entry by the page's address.
 * @param {string} page
 */
function placeOf(page) {
  if (page === samples) {
    return "docs/SAMPLES.md";
  }
  if (page === changelog) {
    return "docs/CHANGELOG.md";
  }
  if (page === "CONTRIBUTING.md") {
    return "contributing/index.md";
  }
  if (contributorPages.includes(page)) {
    return `contributing/${path.basename(page)}`;
  }
  return page.replace(/README\.md$/, "index.md");
}

/**
 * @param {string} place A path on the site.
 * @param {string | Buffer} content
 */
function write(place, content) {
  fs.mkdirSync(path.join(work, path.dirname(place)), { recursive: true });
  fs.writeFileSync(path.join(work, place), content);
}

/**
 * The file or folder of the repository that a link names. Returns undefined for a link to another host, or within the page.
 * @param {string} page
 * @param {string | undefined} target
 */
function fileOf(page, target) {
  if (target === undefined || /^(#|[a-z]+:)/.test(target)) {
    return undefined;
  }
  return path.join(path.dirname(page), target.split("#")[0]);
}

/**
 * Returns the target that a link has on the site. If the link names a picture, copies that picture.
 * @param {string} page
 * @param {string} target
 */
function adaptLink(page, target) {
  const file = fileOf(page, target);
  if (file === undefined) {
    return target;
  }
  if (!fs.existsSync(file)) {
    fail(`${page} links to ${file}, which does not exist.`);
    return target;
  }

  const folder = path.dirname(placeOf(page));
  const anchor = target.match(/#.*/)?.[0] ?? "";
  if (pages.includes(file)) {
    return path.relative(folder, placeOf(file)) + anchor;
  }
  if (/\.(png|svg)$/.test(file)) {
    write(file, fs.readFileSync(file));
    return path.relative(folder, file);
  }
  const view = fs.statSync(file).isDirectory() ? "tree" : "blob";
  return `${repository}/${path.join(view, ref, file)}${anchor}`;
}

/** @param {string} page */
function copyPage(page) {
  const text = read(page).replace(codeOrLink, (match, _fence, _ticks, target) => (target ? `](${adaptLink(page, target)})` : match));
  write(placeOf(page), text);
}

/**
 * @param {string} page
 * @returns {Entry}
 */
function entryOf(page) {
  const title = read(page).match(/^# (.+)/)?.[1];
  if (title === undefined) {
    fail(`${page} must begin with a title, such as "# Backups".`);
  }
  return { name: (title ?? page).replaceAll("`", ""), href: `~/${placeOf(page)}` };
}

/** Each section of the manual's index becomes a group. A page belongs to the first section that links to it. */
function manualEntries() {
  const unlisted = new Set(manualPages);
  const entries = [entryOf(manualIndex)];
  for (const section of read(manualIndex).split(/^## /m).slice(1)) {
    const items = [];
    for (const match of section.matchAll(codeOrLink)) {
      const page = fileOf(manualIndex, match.groups?.target);
      if (page !== undefined && unlisted.has(page)) {
        unlisted.delete(page);
        items.push(entryOf(page));
      }
    }
    if (items.length > 0) {
      entries.push({ name: section.split("\n")[0], items });
    }
  }

  if (unlisted.has(samples)) {
    unlisted.delete(samples);
    entries.push(entryOf(samples));
  }
  for (const page of unlisted) {
    fail(`No section of ${manualIndex} links to ${page}, so the navigation would lack that page.`);
  }
  return entries;
}

/**
 * JSON is valid YAML.
 * @param {string} place
 * @param {Entry[]} items
 */
function writeNavigation(place, items) {
  write(place, JSON.stringify({ items }, null, 2));
}

pages.forEach(copyPage);
writeNavigation("docs/toc.yml", manualEntries());
writeNavigation("contributing/toc.yml", contributorPages.map(entryOf));
writeNavigation("toc.yml", [
  { name: "Manual", href: "docs/" },
  { name: "API reference", href: "api/Keva.Client.yml" },
  { name: "Contributing", href: "contributing/" },
  { name: "Sources", href: repository },
]);
