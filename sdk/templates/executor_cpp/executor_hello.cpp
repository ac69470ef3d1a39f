// A complete executor in C++17: it says hello to "name", and ends after "delay". Each run has its own thread, which may
// block. Only start, cancel and destroy use the list of runs, and they never overlap.
#include <atomic>
#include <chrono>
#include <condition_variable>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <exception>
#include <list>
#include <mutex>
#include <new>
#include <string>
#include <thread>

#include <chronos/plugin.h>

namespace
{

std::string param(const chronos_run &run, const std::string &name)
{
    for (uint32_t i = 0; i < run.n_params; i++) {
        if (name == run.params[i].name) {
            return {static_cast<const char *>(run.params[i].value.data), run.params[i].value.size};
        }
    }
    return {};
}

// Signals belong to the daemon. A thread inherits the mask of the one that starts it.
class SignalsBlocked
{
  public:
    SignalsBlocked()
    {
        sigset_t all;
        sigfillset(&all);
        pthread_sigmask(SIG_SETMASK, &all, &before_);
    }
    ~SignalsBlocked()
    {
        pthread_sigmask(SIG_SETMASK, &before_, nullptr);
    }

  private:
    sigset_t before_;
};

class Run
{
  public:
    // `job` is borrowed, so everything is copied.
    Run(const chronos_host *host, const chronos_run &job)
        : host_(host), token_(job.run_token), delay_(std::atoll(param(job, "delay").c_str())),
          text_("Hello, " + param(job, "name") + "! This is run " + job.execution_id + ".\n")
    {
        SignalsBlocked blocked;
        thread_ = std::thread(&Run::work, this);
    }
    ~Run()
    {
        cancel();
        thread_.join();
    }
    void cancel()
    {
        std::lock_guard<std::mutex> guard(mutex_);
        cancelled_ = true;
        changed_.notify_one();
    }
    uint64_t token() const
    {
        return token_;
    }
    bool ended() const
    {
        return ended_;
    }

  private:
    // An exception that leaves a thread ends the daemon.
    void work() noexcept
    {
        chronos_result result = {};
        result.struct_size = sizeof(result);
        result.exit_code = -1;
        // The actual work. Pass output on at once: people follow it.
        host_->ops->output(host_, token_, CHRONOS_STREAM_STDOUT, text_.data(), text_.size());
        std::unique_lock<std::mutex> guard(mutex_);
        bool cancelled = changed_.wait_for(guard, delay_, [this] { return cancelled_; });
        guard.unlock();
        result.outcome = cancelled ? CHRONOS_OUTCOME_CANCELLED : CHRONOS_OUTCOME_SUCCESS;
        // A job with "outputs": ["greeting"] passes it to the jobs below. The host ignores it for other jobs.
        const chronos_kv greeting = {{"greeting", sizeof("greeting") - 1}, {text_.data(), text_.size() - 1}};
        result.attributes = &greeting;
        result.n_attributes = 1;
        host_->ops->complete(host_, token_, &result); // exactly once for each started run
        ended_ = true;
    }

    const chronos_host *host_; // valid until destroy
    uint64_t token_;
    std::chrono::milliseconds delay_; // durations are passed in milliseconds
    std::string text_;
    std::mutex mutex_;
    std::condition_variable changed_;
    bool cancelled_ = false;
    std::atomic<bool> ended_{false};
    std::thread thread_;
};

struct Hello {
    const chronos_host *host;
    std::list<Run> runs; // the destructor cancels and joins them
};

int32_t failure(chronos_error *err, int32_t code, uint32_t flags, const char *sentence)
{
    err->code = code;
    err->sys_errno = 0;
    err->flags = flags;
    std::snprintf(err->msg, sizeof(err->msg), "%s", sentence);
    return code;
}

// No exception may leave a function that the host calls.
template <typename Work> int32_t guarded(chronos_error *err, Work work)
{
    try {
        return work();
    } catch (const std::bad_alloc &) {
        return failure(err, CHRONOS_NOMEM, CHRONOS_ERROR_RETRYABLE, "out of memory");
    } catch (const std::exception &e) { // std::system_error: no thread is left
        return failure(err, CHRONOS_BUSY, CHRONOS_ERROR_RETRYABLE, e.what());
    }
}

// [pool] The host has checked types, limits and unknown keys. Check here only what the plugin alone can know.
int32_t hello_validate(void *, const chronos_run *run, chronos_error *err)
{
    return guarded(err, [&] {
        bool one_line = param(*run, "name").find('\n') == std::string::npos;
        return one_line ? CHRONOS_OK : failure(err, CHRONOS_INVALID, 0, "name: must be one line");
    });
}

// [executor]
int32_t hello_start(void *self, const chronos_run *job, chronos_error *err)
{
    Hello &hello = *static_cast<Hello *>(self);
    return guarded(err, [&] {
        hello.runs.remove_if([](const Run &run) { return run.ended(); });
        hello.runs.emplace_back(hello.host, *job);
        return CHRONOS_OK;
    });
}

// [executor] Only asks the run to end. An unknown token is normal, because the run may just have completed.
void hello_cancel(void *self, uint64_t run_token, int32_t, uint64_t)
{
    for (Run &run : static_cast<Hello *>(self)->runs) {
        if (run.token() == run_token) {
            run.cancel();
        }
    }
}

// [setup] Read the options of the instance from `host` here, if there are any. After a failure nothing may remain.
int32_t hello_create(const chronos_host *host, void **self, chronos_error *err)
{
    return guarded(err, [&] {
        *self = new Hello{host, {}};
        return CHRONOS_OK;
    });
}

// [setup] After this function no thread, descriptor, child process or callback of the plugin may remain.
void hello_destroy(void *self)
{
    delete static_cast<Hello *>(self);
}

const chronos_option options[] = {
    {"name", CHRONOS_OPTION_STRING, CHRONOS_OPTION_PER_JOB | CHRONOS_OPTION_VALUES_TEXT, "world", "1..64",
     "Whom to greet."},
    {"delay", CHRONOS_OPTION_DURATION, CHRONOS_OPTION_PER_JOB, "0s", "0s..1h", "How long the run takes."}};
const chronos_executor_ops ops = {sizeof(ops), 0, hello_validate, hello_start, hello_cancel, nullptr};

constexpr chronos_component describe()
{
    chronos_component component = {};
    component.struct_size = sizeof(component);
    component.kind = CHRONOS_KIND_EXECUTOR;
    component.id = "hello"; // what a job names
    component.summary = "Says hello";
    component.options = options;
    component.n_options = sizeof(options) / sizeof(options[0]);
    component.option_stride = sizeof(options[0]);
    component.ops = &ops;
    component.create = hello_create;
    component.destroy = hello_destroy;
    return component;
}
constexpr chronos_component component = describe();
constexpr const chronos_component *components[] = {&component, nullptr};

constexpr chronos_plugin describe_plugin()
{
    chronos_plugin plugin = {};
    plugin.magic = CHRONOS_PLUGIN_MAGIC;
    plugin.struct_size = sizeof(plugin);
    plugin.abi_major = CHRONOS_ABI_MAJOR;
    plugin.abi_minor = CHRONOS_ABI_MINOR;
    plugin.host_minor_min = 1; // for CHRONOS_OPTION_VALUES_TEXT
    plugin.features = CHRONOS_FEATURES_THIS;
    plugin.name = "executor_hello";
    plugin.version = "1.0.0";
    plugin.vendor = "Example";
    plugin.build_info = "";
    plugin.components = components;
    return plugin;
}
constexpr chronos_plugin plugin = describe_plugin();

} // namespace

const chronos_plugin *chronos_plugin_v1(void)
{
    return &plugin;
}
