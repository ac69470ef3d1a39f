#include "lib/base/nearest.h"

#include <string.h>

static char lower(char c)
{
    return c >= 'A' && c <= 'Z' ? (char)(c - 'A' + 'a') : c;
}

static size_t least(size_t a, size_t b, size_t c)
{
    size_t smaller = a < b ? a : b;
    return smaller < c ? smaller : c;
}

/* The algorithm of Wagner and Fischer with one row of its table. */
size_t edit_distance(const char *a, size_t a_size, const char *b, size_t b_size)
{
    size_t row[NEAREST_WORD_MAX + 1];
    a_size = a_size < NEAREST_WORD_MAX ? a_size : NEAREST_WORD_MAX;
    b_size = b_size < NEAREST_WORD_MAX ? b_size : NEAREST_WORD_MAX;
    for (size_t j = 0; j <= b_size; j++)
        row[j] = j;
    for (size_t i = 1; i <= a_size; i++) {
        size_t diagonal = row[0];
        row[0] = i;
        for (size_t j = 1; j <= b_size; j++) {
            size_t above = row[j];
            row[j] = least(above + 1, row[j - 1] + 1, diagonal + (lower(a[i - 1]) != lower(b[j - 1])));
            diagonal = above;
        }
    }
    return row[b_size];
}

static bool has_digit(const char *text, size_t size)
{
    return strcspn(text, "0123456789") < size;
}

bool is_typo_of(const char *word, const char *right)
{
    size_t a = strlen(word), b = strlen(right);
    if (a < 2 || b < 2)
        return false;
    for (; a > 0 && b > 0 && *word == *right; a--, b--)
        word++, right++;
    while (a > 0 && b > 0 && word[a - 1] == right[b - 1])
        a--, b--;
    const bool is_swap = a == 2 && b == 2 && word[0] == right[1] && word[1] == right[0];
    return (is_swap || (a <= 1 && b <= 1 && a + b > 0)) && !has_digit(word, a) && !has_digit(right, b);
}
