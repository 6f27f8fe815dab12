<?php
// wp-task.php install COUNT: makes the site, with so many posts, and prints their ids.
// wp-task.php flush: clears a group of the object cache, and prints the seconds that this took.
if ($argv[1] === 'install') {
    define('WP_INSTALLING', true);
    function wp_new_blog_notification() {}  // it would send mail
}
require __DIR__ . '/wp-load.php';

if ($argv[1] === 'install') {
    require ABSPATH . 'wp-admin/includes/upgrade.php';
    add_filter('pre_http_request', fn() => new WP_Error());
    wp_install('Benchmark', 'admin', 'admin@example.invalid', false);
    for ($i = 0; $i < (int) $argv[2]; ++$i) {
        $id = wp_insert_post(['post_title' => "Post $i", 'post_content' => str_repeat('Some words. ', 200), 'post_status' => 'publish',
                              'post_author' => 1, 'tags_input' => ['tag' . $i % 10, 'other' . $i % 7]]);
        wp_insert_comment(['comment_post_ID' => $id, 'comment_content' => 'A comment.']);
        echo "$id\n";
    }
    exit;
}

for ($i = 0; $i < 50; ++$i) wp_cache_set("entry$i", $i, 'flushed') || throw new Exception('the cache stores nothing');
$began = microtime(true);
wp_cache_flush_group('flushed');
echo microtime(true) - $began, "\n";
for ($i = 0; $i < 50; ++$i) wp_cache_get("entry$i", 'flushed', true) === false || throw new Exception('the group is not cleared');
