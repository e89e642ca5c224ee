/** Returns the text of a page that a reader sees without opening a fold or a history entry. */
export function readUnfoldedText(html: string): string {
  return html
    .replaceAll(/<details class="more" id="technical">.*(?=<\/main>)/gs, '')
    .replaceAll(/<details class="(?:more|entry)">.*?<\/details>/gs, '')
    .replaceAll(/<\/?b>/g, '')
    .replaceAll(/<[^>]*>/g, ' ')
    .replaceAll('&#39;', "'")
    .replaceAll(/\s+/g, ' ');
}
