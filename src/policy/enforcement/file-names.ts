// A list, because `db.internal`, `ana.berg` and `public.orders` have the same shape as a file name.
const EXTENSIONS = new Set(
  [
    'adoc bib doc docx eml epub ics log markdown md mdx odp ods odt pdf ppt pptx rst rtf tex txt vcf xls xlsm xlsx',
    'avro bak bin cfg conf csv dat db dump env geojson ini json jsonl lock ndjson npy parquet pkl sql sqlite',
    'tmp toml tsv xml yaml yml',
    'bat cjs cpp cs css diff go hpp htm html ipynb java js jsx kt lua mjs patch php proto ps1 py rb rs scss sh',
    'swift tf ts tsx vue',
    'avi bmp flac gif heic ico jpeg jpg m4a mkv mov mp3 mp4 ogg png srt svg tif tiff wav webm webp',
    '7z bz2 gz jar rar tar tgz whl xz zip zst',
  ].flatMap((line) => line.split(' ')),
);

/** Returns whether a value is a file name. `field` is the name of its field, as words in lower case. */
export function isFileName(value: string, field: string): boolean {
  // Some extensions are also top-level domains, as in `acme.sh`.
  if (value.includes('@') || /\b(?:host|domain|zone)(?: ?name)?$/.test(field)) return false;
  if (/\b(?:file ?name|(?:file)?path)$/.test(field)) return true;
  const extension = /\.([a-z\d]+)$/.exec(value.toLowerCase())?.[1];
  return extension !== undefined && (EXTENSIONS.has(extension) || /\bfile$/.test(field));
}
