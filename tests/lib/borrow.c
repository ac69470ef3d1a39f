/* Replaces core/lib/plugin/borrow.c. Borrowed bytes move to a page of their own, and are overwritten when their life
 * ends. With AddressSanitizer, each later use stops the program. Without it, the page must be protected, which costs as
 * much as ten reads. So that happens for the first loans on each path of calls, and for a sample of the later ones.
 *
 * It uses neither malloc nor a mutex, because tests count allocations, and the world switches threads at a mutex. */
#include "lib/plugin/borrow.h"

#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

#ifdef __SANITIZE_ADDRESS__
#include <sanitizer/asan_interface.h>
#else
#define ASAN_POISON_MEMORY_REGION(data, size) ((void)0)
#define ASAN_UNPOISON_MEMORY_REGION(data, size) ((void)0)
#endif

enum { LOANS_MAX = 1024, POOL_PAGES = 128, PATHS_MAX = 16384, PROTECTED_FIRST = 8, PROTECTED_EVERY = 256 };
enum { GARBAGE = 0xdd };

/* Pages that are used in turn, so that a page stays unreadable for a while. */
struct pool {
    char *pages;
    bool is_lent[POOL_PAGES];
    bool is_skipped[POOL_PAGES]; /* it was lent when this turn began, so it may have been protected since */
    unsigned next;
};

struct loan {
    const void *lender, *group;
    const void *thread;
    uintptr_t frame;   /* of borrow_begin */
    struct pool *pool; /* NULL: the bytes have a mapping of their own */
    char *data;
    size_t size;
};

static atomic_flag is_locked = ATOMIC_FLAG_INIT;
static struct pool plain_pool, protected_pool;
static struct loan loans[LOANS_MAX];
static unsigned loan_count;
static size_t page_size;
static _Thread_local char this_thread;

static void require(bool condition, const char *problem)
{
    if (condition)
        return;
    (void)fprintf(stderr, "borrowed bytes: %s\n", problem);
    abort();
}

static void lock(void)
{
    while (atomic_flag_test_and_set_explicit(&is_locked, memory_order_acquire))
        (void)syscall(SYS_sched_yield);
}

static void unlock(void)
{
    atomic_flag_clear_explicit(&is_locked, memory_order_release);
}

static char *map_pages(size_t size)
{
    char *pages = mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    require(pages != MAP_FAILED, "mmap has failed");
    return pages;
}

/* Returns the pool for the caller's next loan. The depth of the stack tells the paths of calls apart. */
static struct pool *choose_pool(void)
{
#ifdef __SANITIZE_ADDRESS__
    return &plain_pool;
#else
    static uint32_t loans_of_path[PATHS_MAX];
    static _Thread_local uintptr_t first_frame; /* so that the choice does not depend on the address of the stack */
    const uintptr_t frame = (uintptr_t)__builtin_frame_address(0);
    if (first_frame == 0)
        first_frame = frame;

    const uint32_t count = loans_of_path[(first_frame - frame) / 16 % PATHS_MAX]++;
    return count < PROTECTED_FIRST || count % PROTECTED_EVERY == 0 ? &protected_pool : &plain_pool;
#endif
}

/* Returns the next free page, or NULL if all are lent. */
static char *take_page(struct pool *pool)
{
    if (pool->pages == NULL)
        pool->pages = map_pages(POOL_PAGES * page_size);

    for (unsigned tries = 0; tries < POOL_PAGES; tries++) {
        const unsigned index = pool->next++ % POOL_PAGES;
        if (index == 0 && pool == &protected_pool)
            require(mprotect(pool->pages, POOL_PAGES * page_size, PROT_READ | PROT_WRITE) == 0, "mprotect has failed");
        if (index == 0)
            memcpy(pool->is_skipped, pool->is_lent, sizeof pool->is_skipped);

        if (!pool->is_skipped[index]) {
            pool->is_lent[index] = true;
            return pool->pages + index * page_size;
        }
    }
    return NULL;
}

static void end_loan(const struct loan *loan)
{
    if (loan->pool == NULL) {
        require(munmap(loan->data, loan->size) == 0, "munmap has failed");
        return;
    }

    memset(loan->data, GARBAGE, loan->size);
    ASAN_POISON_MEMORY_REGION(loan->data, page_size);
    if (loan->pool == &protected_pool)
        require(mprotect(loan->data, page_size, PROT_NONE) == 0, "mprotect has failed");
    loan->pool->is_lent[(size_t)(loan->data - loan->pool->pages) / page_size] = false;
}

void borrow_begin(const void *lender, const void *group, struct bytes *bytes)
{
    if (bytes->size == 0)
        return;

    lock();
    require(loan_count < LOANS_MAX, "too many are alive; a loop keeps each row that it reads");
    if (page_size == 0)
        page_size = (size_t)sysconf(_SC_PAGESIZE);

    struct loan loan = {.lender = lender, .group = group, .pool = choose_pool(), .size = bytes->size};
    loan.thread = &this_thread;
    loan.frame = (uintptr_t)__builtin_frame_address(0);
    if (loan.size <= page_size)
        loan.data = take_page(loan.pool);
    if (loan.data == NULL) {
        loan.pool = NULL;
        loan.data = map_pages(loan.size);
    }
    loans[loan_count++] = loan;
    unlock();

    ASAN_UNPOISON_MEMORY_REGION(loan.data, loan.size);
    bytes->data = memcpy(loan.data, bytes->data, loan.size);
}

/* Returns true if the lender is a variable whose scope has ended. It misses some: those that deeper calls cover. */
static bool is_out_of_scope(const struct loan *loan)
{
    if (loan->thread != &this_thread)
        return false;
#ifdef __SANITIZE_ADDRESS__
    if (__asan_address_is_poisoned(loan->lender))
        return true;
#endif
    const uintptr_t lender = (uintptr_t)loan->lender;
    return lender > loan->frame && lender < (uintptr_t)__builtin_frame_address(0);
}

static void end_loans(const void *lender, const void *group)
{
    lock();
    for (unsigned i = loan_count; i-- > 0;) {
        const bool has_ended = group != NULL ? loans[i].group == group : loans[i].lender == lender;
        if (!has_ended && !is_out_of_scope(&loans[i]))
            continue;
        end_loan(&loans[i]);
        loans[i] = loans[--loan_count];
    }
    unlock();
}

void borrow_end(const void *lender)
{
    end_loans(lender, NULL);
}

void borrow_end_group(const void *group)
{
    end_loans(NULL, group);
}
